internal import Applying
internal import ByteCoding
internal import ClusterState
package import EtcdMember
internal import SchemaFormat

extension Member {
  /// The response to `GET /version`.
  ///
  /// > Source: wire.md §13, §17; `server/etcdserver/api/etcdhttp/version.go`, in etcd.
  package var versions: [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    writer.field("etcdserver", options.release.description)
    writer.field("etcdcluster", cluster.version?.description ?? "not_decided")
    if options.release.minor >= 6 {
      writer.field("storage", machine.detectedStorageVersion?.description ?? "unknown")
    }
    writer.endObject()
    return writer.bytes
  }
}
