internal import ByteCoding
internal import Findings
internal import SchemaFormat

/// C7: whether bucket `meta` fits the version that wrote it.
///
/// M7 checks the format of the compaction revisions, and C1 that of the consistent index and term.
///
/// > Source: formats.md §6.2.
extension CrossCheck {
  mutating func checkSchema(_ backend: BackendFacts) {
    for pair in backend.pairs(.meta) {
      guard MetaKey(rawValue: String(decoding: pair.key, as: UTF8.self)) == nil else { continue }
      add(
        .schemaFields,
        at: backend.place("meta", pair),
        observed: "a key that no release of etcd knows",
        expected: MetaKey.allCases.map(\.rawValue).joined(separator: ", "),
        consequence: "etcd never reads it; it may be a known key with a damaged name"
      )
    }
    guard let stored = backend.meta(.storageVersion) else { return checkTerm(backend) }
    let place = backend.place("meta", stored)
    guard let version = SemanticVersion(parsing: stored.value.rawSpan) else {
      return add(
        .storageVersion,
        at: place,
        observed: shown(stored.value),
        expected: "a version such as 3.6.0"
      )
    }
    if version.major != 3 || version.minor < 6 {
      add(
        .storageVersion,
        at: place,
        observed: shown(stored.value),
        expected: "3.6.0 or above, because 3.5 has no such key"
      )
    }
    checkTerm(backend)
  }

  private mutating func checkTerm(_ backend: BackendFacts) {
    let telling = [MetaKey.storageVersion, .confState].first { backend.meta($0) != nil }
    guard let telling, backend.isWhole, backend.meta(.consistentIndex) != nil,
      backend.meta(.term) == nil
    else { return }
    add(
      .schemaFields,
      at: Place(file: backend.file, bucket: "meta", key: Place.Key(MetaKey.term.rawValue)),
      observed: "\(telling.rawValue), but no term",
      expected: "the term, which 3.5 and above write with the consistent index"
    )
  }
}

/// B9: buckets inside the buckets of etcd, which should have only keys with values.
///
/// > Source: formats.md §6.1; bbolt `bucket.go`, `ForEach`: a cursor gives a bucket like a key
/// > without value.
extension CrossCheck {
  mutating func checkNesting() {
    guard let backend else { return }
    let known = Set(EtcdBucket.names)
    // The server reads every key of these buckets at start.
    let read = [EtcdBucket.key, .alarm, .members, .membersRemoved].map(\.rawValue)
    for bucket in backend.nestedBuckets where known.contains(bucket.parent) {
      add(
        .nestedBucket,
        at: Place(
          file: backend.file,
          page: bucket.page,
          bucket: bucket.parent,
          key: .text(bucket.name)
        ),
        observed: "a bucket with this name",
        expected: "only keys with values",
        severity: read.contains(bucket.parent) ? .error : .warning,
        consequence: read.contains(bucket.parent) ? nil : "etcd runs and never reads it"
      )
    }
  }
}
