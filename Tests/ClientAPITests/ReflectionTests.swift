import ProtoWire
import TestRunning
import Testing

@testable import ClientAPI

@Suite(.deadline)
struct ReflectionTests {
  @Test(arguments: ["v1", "v1alpha"])
  func `reflection lists the services and describes the methods of the release`(version: String)
    throws
  {
    let member = try ServedMember()
    func ask(_ set: (inout ReflectionRequest) -> Void) throws -> ReflectionResponse {
      let path = "grpc.reflection.\(version).ServerReflection/ServerReflectionInfo"
      return try member.call(path, ReflectionRequest.with(set))
    }
    let services = try #require(try ask { $0.listsServices = "" }.services).all.map(\.name)
    #expect(Set(services) == Method.serviceNames)
    for symbol in services + ["etcdserverpb.KV.Put", "mvccpb.Event.EventType"] {
      #expect(try ask { $0.symbol = symbol }.files?.descriptors.count == 1)
    }
    #expect(try ask { $0.symbol = "etcdserverpb.KV.RangeStream" }.error?.code == 5)
    let file = try #require(try ask { $0.fileName = "v3lockpb.proto" }.files?.descriptors.first)
    // The import, and the field `int64 lease = 2`.
    #expect(file.contains(Array("\u{1a}\u{12}etcdserverpb.proto".utf8)))
    #expect(file.contains(Array("\n\u{5}lease".utf8) + [0x18, 2, 0x20, 1, 0x28, 3]))
  }

  @Test func `the types of all methods can be described`() {
    #expect(ProtoFiles(Method.all).fileNames["etcdserverpb.KV.RangeStream"] == "etcdserverpb.proto")
  }
}
