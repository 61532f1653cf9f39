internal import ByteCoding
internal import DataDirReading
package import SchemaFormat

/// Access to the facts about a database by the names of the schema.
extension BackendFacts {
  /// The pairs of a bucket; empty if the bucket is absent.
  package func pairs(_ bucket: EtcdBucket) -> [BucketPair] { pairs(bucket.rawValue) }

  /// The value of a key of bucket `meta`; nil if absent.
  package func meta(_ key: MetaKey) -> BucketPair? {
    value(key.rawValue, in: EtcdBucket.meta.rawValue)
  }

  /// The value of a key of bucket `cluster`; nil if absent.
  package func cluster(_ key: ClusterKey) -> BucketPair? {
    value(key.rawValue, in: EtcdBucket.cluster.rawValue)
  }

  /// The value of a key of bucket `auth`; nil if absent.
  package func auth(_ key: AuthKey) -> BucketPair? {
    value(key.rawValue, in: EtcdBucket.auth.rawValue)
  }

  /// Minor version of the etcd that wrote the database last; nil if it is not known.
  ///
  /// Fields of a release above the cluster version are leftovers, and are ignored.
  package var schemaVersion: SchemaVersion? {
    let version = SchemaVersion.detect(
      meta: { meta($0)?.value },
      clusterVersion: cluster(.clusterVersion)?.value
    )
    // A server is never older than the cluster version, but its database can be: 3.6 writes the
    // storage version seconds after the cluster version. The log may have lost the entry by then.
    let stored = cluster(.clusterVersion).flatMap { SemanticVersion(parsing: $0.value.rawSpan) }
    if let agreed = author?.clusterVersion ?? stored, agreed.major == 3,
      agreed.minor > version?.minor ?? 0
    {
      return SchemaVersion(major: agreed.major, minor: agreed.minor, evidence: .clusterVersion)
    }
    guard var version else { return nil }
    if hasLeftoverTerm, version.evidence == .term { version.minor = 4 }
    if let agreed = author?.clusterVersion, agreed.major == 3, agreed.minor < version.minor,
      version.evidence == .storageVersion
    {
      version.minor = agreed.minor
    }
    return version
  }

  /// The cluster version, if it is one of 3.1 to 3.3; their databases have the schema of 3.4.
  var oldRelease: SemanticVersion? {
    let stored = cluster(.clusterVersion).flatMap { SemanticVersion(parsing: $0.value.rawSpan) }
    guard schemaVersion?.evidence == .noTerm, let agreed = author?.clusterVersion ?? stored,
      agreed.major == 3, (1...3).contains(agreed.minor)
    else { return nil }
    return agreed
  }

  /// Rows of bucket `members` that can be read.
  package var memberRows: [MemberRecord] {
    pairs(.members).compactMap { MemberRecord(ifValid: $0.value) }
  }

  /// Whether `term` is a leftover: 3.5 wrote it, and later 3.4 or its tools used the database.
  var hasLeftoverTerm: Bool {
    guard let author, let logged = author.term, let term, term != logged else { return false }
    return author.clusterVersion.map { $0.major == 3 && $0.minor < 5 } ?? author.isRestore
  }
}
