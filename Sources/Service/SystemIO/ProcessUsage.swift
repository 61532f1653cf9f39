package import Environment
internal import Glibc

/// Resource usage of the current process.
package struct ProcessUsage: Sendable {
  /// Processor time in seconds.
  package let processorSeconds: Double
  /// Memory that it uses, in bytes.
  package let residentByteCount: Int
  /// Size of its address space in bytes.
  package let virtualByteCount: Int
  /// Number of open file descriptors.
  package let descriptorCount: Int
  /// Number of file descriptors that it may open.
  package let descriptorCountMax: Int

  /// Asks the system.
  ///
  /// - Throws: ``FileError`` if `/proc` cannot be read.
  package init() throws(FileError) {
    var usage = rusage()
    _ = unsafe getrusage(RUSAGE_SELF.rawValue, &usage)
    processorSeconds = [usage.ru_utime, usage.ru_stime].reduce(0) {
      $0 + Double($1.tv_sec) + Double($1.tv_usec) / 1_000_000
    }
    var limit = rlimit()
    _ = unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    descriptorCountMax = Int(clamping: limit.rlim_cur)
    let files = DiskFileSystem()
    // The listing needs a descriptor itself.
    descriptorCount = try files.list("/proc/self/fd").count - 1
    // Files of `/proc` have size 0, and still something to read.
    var text = [UInt8](repeating: 0, count: 256)
    let file = try files.open("/proc/self/statm")
    let count = try file.read(at: 0, into: &text, from: 0, byteCount: text.count)
    let numbers = String(decoding: text[..<count], as: UTF8.self).split(separator: " ")
    let sizes = numbers.map { (Int($0) ?? 0) * Int(getpagesize()) }
    (virtualByteCount, residentByteCount) = sizes.count < 2 ? (0, 0) : (sizes[0], sizes[1])
  }
}
