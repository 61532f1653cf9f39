internal import ByteCoding
internal import Deployments
internal import Environment
internal import KubernetesObjects

/// Files that start a member; a flag that is changed in one that can be read has its new value.
enum SettingsFuzz {
  static var samples: [[UInt8]] {
    [
      "# m1\nETCD_NAME='m 1'\nexport ETCD_DATA_DIR=\"/d\\\n\"\n",
      "a: &a {name: m1, x: [1, 0x2, yes]}\n<<: *a\npeer-transport-security:\n  key-file: >\n    k\n",
      "kind: Pod\nspec:\n  containers:\n  - name: etcd\n    command: [etcd, --name, m1, --a=$(B)]\n"
        + "    env: [{name: B, value: c}]\n",
      "kind: Pod\nspec:\n  containers:\n  - name: etcd\n    command: [sh, -c, 'A=${B:-c}; if x; then "
        + "export C=`d`; fi; ETCD_NAME=\"$A\" exec etcd --a $(b) 2>&1']\n",
      "services:\n  e:\n    image: etcd\n    command: etcd --a '${B-c}'\n    volumes: [./d:/d]\n",
    ].map { Array($0.utf8) }
  }

  static func run(_ sample: [UInt8], _ mutator: inout Mutator) -> FuzzOutcome {
    var bytes = sample
    mutator.mutate(&bytes)
    do {
      let files = InMemoryFileSystem(["file": bytes])
      let texts = try Deployment("file", on: files).texts(setting: [("name", "a $'b")], on: files)
      for (path, text) in texts { files.set(path, Array(text.utf8)) }
      let name = try Deployment("file", on: files)["name"]
      precondition(name == "a $'b", "the name is \(name ?? "missing") after a change of \(bytes)")
      return FuzzOutcome("value")
    } catch {
      return FuzzOutcome("refused")
    }
  }
}

/// Objects in CBOR.
enum CBORFuzz {
  static let samples: [[UInt8]] = [
    [0xa2, 0x41, 0x61, 0x84, 0x20, 0xf9, 0x3e, 0, 0xf5, 0x19, 1, 0, 0x41, 0x62, 0xd6, 0x42, 1, 2]
  ]

  static func run(_ sample: [UInt8], _ mutator: inout Mutator) -> FuzzOutcome {
    var bytes = sample
    mutator.mutate(&bytes)
    let value = [0xd9, 0xd9, 0xf7] + bytes
    do {
      _ = try StoredObject(decoding: value.rawSpan)
      return FuzzOutcome("value")
    } catch {
      return FuzzOutcome(refused: error)
    }
  }
}
