internal import ByteCoding
package import Environment
internal import Glibc

/// A new ext4 file system in an image file, which can lose power and run out of space.
///
/// It needs the right to mount, and the programs `mount` and `mkfs.ext4`. It is unmounted and its
/// image is removed with this value.
///
/// > Source: `EXT4_IOC_SHUTDOWN` in Linux's `include/uapi/linux/ext4.h`.
package final class LoopDisk {
  private static let shutdownRequest: UInt = 0x8004_587d
  /// `EXT4_GOING_FLAGS_NOLOGFLUSH`: neither the journal nor any data is written first.
  private static let withoutFlush: UInt32 = 2
  private static let loopMajorNumber: UInt64 = 7

  /// The folder on which it is mounted.
  package let path: String
  private let byteCount: Int
  /// Its root folder; nil while it is not mounted.
  private var root: Descriptor?

  private var image: String { path + ".image" }
  private var filler: String { path + "/filler" }

  /// Creates a folder, and mounts an empty file system on it; the image is a sparse file beside it.
  package init(at path: String, byteCount: Int) throws(FileError) {
    (self.path, self.byteCount) = (path, byteCount)
    try DiskFileSystem().createDirectory(path)
    let file = try Descriptor.open(image, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
      .orThrow(image, "create")
    _ = try retryingInterrupts { ftruncate(file.number, off_t(byteCount)) }.orThrow(image, "extend")
    try run("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-J", "size=8", "-N", "8192", "--", image)
    try mount()
  }

  deinit {
    _ = Result { try unmount() }
    for file in [image, path] { _ = Result { try DiskFileSystem().remove(file) } }
  }

  /// Loses all writes that have not reached the image, and mounts it again as after a reboot.
  ///
  /// No process may have a file of it open.
  package func cutPower() throws(FileError) {
    guard let number = root?.number else { return }
    var flags = Self.withoutFlush
    _ = try retryingInterrupts { unsafe ioctl(number, Self.shutdownRequest, &flags) }
      .orThrow(path, "shut down")
    try unmount()
    try mount()
    let files = DiskFileSystem()
    guard case .failure = Result(catching: { try files.syncDirectory(path) }) else { return }
    // Another mount namespace still holds the shut-down file system, so `mount` reused its loop
    // device. A copy of the image has a new inode, and gets a new loop device.
    try unmount()
    try run("cp", "--sparse=always", "--", image, image + ".new")
    try run("mv", "--", image + ".new", image)
    try mount()
    try files.syncDirectory(path)
  }

  /// Takes all free space for one file.
  package func fill() throws(FileError) {
    let file = try Descriptor.open(filler, O_WRONLY | O_CREAT, mode: 0o600)
      .orThrow(filler, "create")
    // ext4 keeps the blocks that it has allocated before it runs out of them.
    let code = posix_fallocate(file.number, 0, off_t(byteCount))
    if code != ENOSPC { throw SystemError(code: code).fileError(filler, "allocate") }
  }

  /// Gives back the space that ``fill()`` has taken, if any.
  package func free() throws(FileError) {
    guard try DiskFileSystem().exists(filler) else { return }
    try DiskFileSystem().remove(filler)
    // ext4 uses the blocks again only after it has committed the removal.
    try DiskFileSystem().syncDirectory(path)
  }

  /// Copies a folder of this disk to another place.
  package func copy(_ name: String, to target: String) throws(FileError) {
    try run("cp", "-a", "--sparse=always", "--", "\(path)/\(name)", target)
  }

  private func mount() throws(FileError) {
    try run("mount", "-t", "ext4", "-o", "loop,noinit_itable", "--", image, path)
    let folder = try Descriptor.open(path, O_RDONLY | O_DIRECTORY).orThrow(path, "open")
    var (own, outer) = (stat(), stat())
    _ = try retryingInterrupts { unsafe fstat(folder.number, &own) }.orThrow(path, "stat")
    _ = try retryingInterrupts { unsafe stat(image.systemPath, &outer) }.orThrow(image, "stat")
    // A power cut must never strike the file system on which the image lies.
    guard own.st_dev != outer.st_dev, UInt64(own.st_dev) >> 8 & 0xfff == Self.loopMajorNumber else {
      throw .failed(path: path, operation: "mount", reason: "no loop device is mounted there")
    }
    root = folder
  }

  private func unmount() throws(FileError) {
    guard root != nil else { return }
    root = nil
    // Another program, such as `df`, may use the file system for a moment.
    for _ in 0..<40 {
      if case .success = Result(catching: { try run("umount", "--", path) }) { return }
      SystemThread.sleep(milliseconds: 50)
    }
    try run("umount", "--", path)
  }

  /// Runs a program of the system, and throws its first line of output if it fails.
  private func run(_ words: String...) throws(FileError) {
    let (files, log) = (DiskFileSystem(), path + ".output")
    let script = #"PATH="$PATH:/usr/sbin:/sbin" exec "$@""#
    let process = try ChildProcess(["/bin/sh", "-c", script, "sh"] + words, log: log)
    defer { _ = Result { try files.remove(log) } }
    while process.ending == nil { SystemThread.sleep(milliseconds: 1) }
    guard process.ending != .status(0) else { return }
    let file = try files.open(log)
    let bytes = try file.bytes(at: 0, byteCount: min(file.byteCount, 300)).prefix { $0 != 10 }
    let reason = harmless(String(decoding: bytes, as: UTF8.self))
    throw .failed(path: path, operation: "run \(words[0]) for", reason: reason)
  }
}
