internal import DataDirCheck
internal import Environment
internal import Findings
internal import Histories
internal import SchemaFormat

extension TargetReport {
  /// C3: a missing lease is an error if etcd is about to apply a put that keeps it.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func addPutOnMissingLease(on files: any FileSystem) throws {
    guard findings.contains(where: { $0.problem == .leaseMissing }), let backend = parts?.backend,
      let put = try SourceReader(self, on: files, progress: SilentProgress()).map(
        MissingLeases.init
      )?
      .firstPut(keepingOneOf: backend.missingLeases)
    else { return }
    let bucket = EtcdBucket.key.rawValue
    add([
      Finding(
        .leaseMissing,
        at: Place(file: backend.file, bucket: bucket, index: put.index, key: .text(put.key)),
        observed: "an entry that keeps the lease of this key (--ignore-lease)",
        expected: "that lease in bucket lease",
        severity: .error,
        consequence: "etcd panics at every start, when it applies this entry"
      )
    ])
  }
}
