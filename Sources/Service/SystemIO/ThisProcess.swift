internal import ByteCoding
internal import CSystemCalls
internal import Glibc

/// Signals, environment and id of the current process.
package enum ThisProcess {
  /// Makes a write to a closed pipe return an error instead of killing the process.
  package static func ignoreClosedPipes() { _ = signal(SIGPIPE, SIG_IGN) }

  /// The words of the command line after the program's name, each with all its bytes.
  package static var arguments: [String] {
    (1..<max(1, Int(CommandLine.argc))).compactMap { position in
      guard let word = unsafe CommandLine.unsafeArgv[position] else { return nil }
      let bytes = unsafe UnsafeRawBufferPointer(start: word, count: strlen(word))
      return String(systemBytes: unsafe Array(bytes))
    }
  }

  /// The value of an environment variable; nil if unset.
  package static func environment(_ name: String) -> String? {
    guard let value = unsafe getenv(name) else { return nil }
    return unsafe String(cString: value)
  }

  /// Names and values of all environment variables.
  package static var environment: [(name: String, value: String)] {
    var variables: [(name: String, value: String)] = []
    var next = unsafe environ
    while let text = unsafe next.pointee {
      let parts = unsafe String(cString: text).split(
        separator: "=",
        maxSplits: 1,
        omittingEmptySubsequences: false
      )
      if parts.count == 2 { variables.append((String(parts[0]), String(parts[1]))) }
      unsafe next += 1
    }
    return variables
  }

  /// The current directory; nil if it was deleted.
  package static var workingDirectory: String? {
    guard let path = unsafe getcwd(nil, 0) else { return nil }
    defer { unsafe free(path) }
    return unsafe String(cString: path)
  }

  /// Milliseconds since the beginning of 1970.
  package static var timeOfDayMilliseconds: Int64 {
    var time = timespec()
    _ = unsafe clock_gettime(CLOCK_REALTIME, &time)
    return Int64(time.tv_sec) * 1_000 + Int64(time.tv_nsec) / 1_000_000
  }

  /// The process id.
  package static var id: Int { Int(getpid()) }

  /// Whether the process may use at least two processors, by its affinity and its control groups.
  package static var hasSeveralProcessors: Bool { processors >= 2 }

  /// Number of threads that the process can keep busy, by its affinity and its control groups.
  package static let processorCount = max(1, Int(processors.rounded(.up)))

  /// Threads of the machine that run or wait to, for each processor; the average of about a minute.
  package static var machineLoad: Double {
    var load = 0.0
    _ = unsafe getloadavg(&load, 1)
    return load / Double(max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))))
  }

  private static var processors: Double {
    var bits = [UInt64](repeating: 0, count: 128)
    _ = unsafe sched_getaffinity(0, UInt(8 * bits.count), &bits)
    let allowed = Double(bits.reduce(0) { $0 + $1.nonzeroBitCount })
    return processorQuotas(reading: ProcessTable.text).reduce(allowed, min)
  }

  /// The numbers of processors to which the control groups of the process limit it.
  ///
  /// > Source: cgroups(7); `cpu.max` in version 2, `cpu.cfs_quota_us` in version 1.
  static func processorQuotas(reading text: (_ path: String) -> String?) -> [Double] {
    let groups = (text("/proc/self/cgroup") ?? "").split(separator: "\n").map { line in
      line.split(separator: "/").dropFirst()
    }
    let paths = groups.flatMap { names in
      (0...names.count).map { names.prefix($0).map { "/" + $0 }.joined() }
    }
    return Set(paths).sorted().compactMap { path in
      let old = ["quota", "period"].compactMap {
        text("/sys/fs/cgroup/cpu\(path)/cpu.cfs_\($0)_us")
      }
      let limit = text("/sys/fs/cgroup\(path)/cpu.max") ?? old.joined(separator: " ")
      let numbers = limit.split(whereSeparator: \.isWhitespace).compactMap { UInt64($0) }
      return numbers.count == 2 ? Double(numbers[0]) / Double(numbers[1]) : nil
    }
  }

  /// The name of the machine; empty if it is unknown.
  package static var hostName: String {
    var name = [CChar](repeating: 0, count: 256)
    _ = unsafe gethostname(&name, 255)
    return String(
      decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) },
      as: UTF8.self
    )
  }

  /// The most memory that the process has had at one time, in bytes.
  package static var peakMemoryByteCount: Int {
    var usage = rusage()
    _ = unsafe getrusage(RUSAGE_SELF.rawValue, &usage)
    return usage.ru_maxrss * 1024
  }

  /// Whether a process with this id is running, of any user.
  package static func isRunning(_ id: Int) -> Bool {
    guard let id = pid_t(exactly: id), id > 0 else { return false }
    return kill(id, 0) == 0 || errno == EPERM
  }

  /// Keeps each page that the process touches in memory; returns the reason if that is refused.
  package static func lockMemory() -> String? {
    let onFault: Int32 = 4  // `MCL_ONFAULT`
    if mlockall(MCL_CURRENT | MCL_FUTURE | onFault) == 0 { return nil }
    return unsafe String(cString: strerror(errno))
  }

  /// Raises the limit of open descriptors as far as the process may, and returns the limit.
  package static func raiseDescriptorLimit() -> Int {
    let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    var limit = rlimit()
    _ = unsafe getrlimit(resource, &limit)
    var raised = rlimit(rlim_cur: limit.rlim_max, rlim_max: limit.rlim_max)
    let isRaised = unsafe setrlimit(resource, &raised) == 0
    return Int(clamping: isRaised ? raised.rlim_cur : limit.rlim_cur)
  }

  /// Lets `malloc` cache more small blocks for each thread; call this first of all.
  ///
  /// The default is seven blocks of each size, but a server frees thousands of blocks at once.
  /// The larger cache makes it a fifth faster, and takes at most 35 MB for a thread.
  ///
  /// The C library reads its settings only when a program is loaded, so this executes the program
  /// again, in the same process. It does nothing if `GLIBC_TUNABLES` is already set.
  ///
  /// > Source: the manual of glibc, "Memory Allocation Tunables".
  package static func enlargeAllocatorCache() {
    // `AT_SECURE`: a program with privileges ignores the variable. `AT_EXECFN`: the program's path.
    let (isPrivileged, address) = (getauxval(23) != 0, getauxval(31))
    guard environment("GLIBC_TUNABLES") == nil, !isPrivileged,
      let path = unsafe UnsafePointer<CChar>(bitPattern: address),
      unsafe setenv(
        "GLIBC_TUNABLES",
        "glibc.malloc.tcache_count=4096:glibc.malloc.tcache_max=512",
        0
      ) == 0
    else { return }
    // If this fails, the program continues with the default cache.
    _ = unsafe execv(path, CommandLine.unsafeArgv)
  }

  /// Lets the memory of large arrays go back to the system when they are freed.
  ///
  /// By default, the C library keeps freed blocks of up to 32 MB for each thread. The steps of a
  /// repair then need a quarter more memory than the largest of them uses.
  ///
  /// > Source: `mallopt(3)`, `M_MMAP_THRESHOLD`.
  package static func returnLargeBlocks() { return_large_blocks(2 << 20) }

  /// Returns a random seed from the operating system.
  package static func randomSeed() -> UInt64 { UInt64.random(in: .min ... .max) }

  /// Exits the process.
  package static func exit(_ status: Int32) -> Never { Glibc.exit(status) }

  /// The commit of a released program; nil for any other build.
  package static var commit: String? {
    let text = unsafe String(cString: release_commit())
    return text.isEmpty ? nil : text
  }

  /// Sets what is printed if the calling thread traps; an empty text for nothing.
  package static func printAtTrap(_ text: String) { unsafe print_at_trap(text) }

  /// Sets the line that is printed last, after the backtrace, if any thread traps.
  package static func endTraps(with line: String) { unsafe end_traps_with(line + "\n") }

  /// Ends the process by a signal that it has caught, so that its parent sees the cause.
  ///
  /// systemd takes that for an orderly stop, and status 143 for a failure. The first process of a
  /// container cannot end by its own signal, and ends with 0.
  package static func end(by number: Int32) -> Never {
    _ = signal(number, SIG_DFL)
    var signals = sigset_t()
    unsafe sigemptyset(&signals)
    unsafe sigaddset(&signals, number)
    unsafe pthread_sigmask(SIG_UNBLOCK, &signals, nil)
    raise(number)
    Glibc.exit(0)
  }
}
