// swift-tools-version: 6.2
import PackageDescription

/// Set by `Tools/release`, whose programs name their commit and have the C libraries linked in.
let releaseCommit = Context.environment["ASSAY_RELEASE_COMMIT"]
let libraries = ["z", "zstd", "lzma", "yaml", "sodium", "nghttp2", "ssl", "crypto", "crypt"]

/// Set by `Tools/check`.
///
/// For users a warning is no error, because a later compiler has new ones.
let isChecked = Context.environment["ASSAY_WARNINGS_ARE_ERRORS"] != nil

/// Swift 6 mode with memory-safety marks.
let strict: [SwiftSetting] = [
  .strictMemorySafety(),
  .treatAllWarnings(as: isChecked ? .error : .warning),
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("MemberImportVisibility"),
]

/// For modules that lend views of their bytes.
let lifetimes = SwiftSetting.enableExperimentalFeature("Lifetimes")

/// A module in a folder of `Sources`, which is its layer.
///
/// It may import modules of the layers below, and those of its own that stand before it here.
func module(_ path: String, _ imports: [Target.Dependency], _ more: SwiftSetting...) -> Target {
  let name = String(path.split(separator: "/")[1])
  return .target(
    name: name,
    dependencies: imports,
    path: "Sources/" + path,
    swiftSettings: strict + more
  )
}

/// A program in `Tools`.
func tool(
  _ name: String,
  _ imports: [Target.Dependency],
  exclude: [String] = [],
  linking: [LinkerSetting] = []
) -> Target {
  .executableTarget(
    name: name,
    dependencies: imports,
    path: "Tools/" + name,
    exclude: exclude,
    swiftSettings: strict,
    linkerSettings: linking
  )
}

/// Links Swift's runtime into a release build, which is then faster and runs on hosts without Swift.
///
/// No test target may depend on such a program, because it would inherit the flag.
let staticRuntime = LinkerSetting.unsafeFlags(["-static-stdlib"], .when(configuration: .release))

/// What several suites share, in a folder of `Tests`.
func support(_ name: String, _ imports: [Target.Dependency]) -> Target {
  .target(name: name, dependencies: imports, path: "Tests/" + name, swiftSettings: strict)
}

/// A suite in `Tests/<name>Tests`.
func tests(_ name: String, _ imports: [Target.Dependency], exclude: [String] = []) -> Target {
  .testTarget(
    name: name + "Tests",
    dependencies: imports + ["TestSupport", "TestRunning"],
    exclude: exclude,
    swiftSettings: strict
  )
}

// The modules of each layer with those of the layers it stands on.
let base: [Target.Dependency] = ["ByteCoding", "Environment"]
let formats =
  base + ["ProtoWire", "EtcdMessages", "SchemaFormat", "WALFormat", "SnapFormat", "BoltFormat"]
let cores =
  formats + [
    "KeyIndexing", "RaftCore", "LeaseCore", "AuthCore", "WatchCore", "StoreV2", "ClusterState",
  ]
let engines = cores + ["BoltStore", "BackendStore", "MVCCStore", "Applying"]
/// With the files that only a member writes, or what makes a member's directory.
let member = engines + ["WALStore", "SnapStore"]
let system = base + ["SystemIO"]
/// With the member itself and its sockets.
let running = member + ["EtcdMember", "GRPCFormat", "SystemIO", "Networking"]
let messages = base + ["ProtoWire", "EtcdMessages", "GRPCFormat"]
/// What a program needs to call servers.
let client = messages + ["ClientEngine", "SystemIO", "Networking", "ClientTransport"]
let directory: [Target.Dependency] = [
  "DataDirReading", "Findings", "DataDirCheck", "Histories", "DataDirAdvice",
]

let package = Package(
  name: "assay",
  products: [
    .executable(name: "assay", targets: ["assay"]),
    .library(name: "AssayKit", targets: ["AssayKit"]),
    .library(name: "ClientV3", targets: ["ClientV3"]),
    .library(name: "ImplementationLaws", targets: ["ImplementationLaws"]),
    .library(name: "PropertyTesting", targets: ["PropertyTesting"]),
  ],
  targets: [
    .target(name: "CChecksum", path: "Sources/Base/CChecksum"),
    .target(name: "CPrefetch", path: "Sources/Base/CPrefetch"),
    module("Base/ByteCoding", ["CChecksum", "CPrefetch"], lifetimes),
    module("Base/Environment", ["ByteCoding"]),

    module("Formats/ProtoWire", base),
    module("Formats/EtcdMessages", base + ["ProtoWire"]),
    module("Formats/SchemaFormat", base + ["ProtoWire", "EtcdMessages"]),
    module("Formats/WALFormat", base + ["ProtoWire", "EtcdMessages"]),
    module("Formats/SnapFormat", base + ["ProtoWire", "EtcdMessages", "SchemaFormat"]),
    module("Formats/BoltFormat", base),
    module("Formats/GRPCFormat", ["ProtoWire", "EtcdMessages"]),

    module("Cores/KeyIndexing", formats + ["CPrefetch"]),
    module("Cores/RaftCore", formats),
    module("Cores/LeaseCore", formats),
    module("Cores/AuthCore", formats),
    module("Cores/WatchCore", formats),
    module("Cores/StoreV2", formats),
    module("Cores/ClusterState", formats),

    module("Engines/BoltStore", formats + ["CPrefetch"], lifetimes),
    module("Engines/BackendStore", formats + ["BoltStore"]),
    module("Engines/MVCCStore", cores + ["BoltStore", "BackendStore"]),
    module("Engines/Applying", cores + ["BackendStore", "MVCCStore"]),
    module("Engines/WALStore", formats),
    module("Engines/SnapStore", formats),
    module("Engines/EtcdMember", member),
    module("Engines/ClientEngine", messages + ["WatchCore"]),

    .target(name: "CStartup", path: "Sources/Service/CStartup"),
    .target(
      name: "CSystemCalls",
      path: "Sources/Service/CSystemCalls",
      cSettings: [.define("RELEASE_COMMIT", to: "\"\(releaseCommit ?? "")\"")]
    ),
    module("Service/SystemIO", base + ["CSystemCalls"]),
    module("Service/Monitoring", system),
    module("Service/RemoteFiles", system),
    .target(
      name: "CLibraries",
      path: "Sources/Service/CLibraries",
      cSettings: releaseCommit == nil ? [] : [.define("LIBRARIES_ARE_LINKED")],
      linkerSettings: releaseCommit == nil ? [] : libraries.map { .linkedLibrary($0) }
    ),
    module("Service/Inflating", ["CLibraries"]),
    module("Service/YAMLReading", ["ByteCoding", "CLibraries"]),
    module("Service/Networking", system + ["CLibraries", "CSystemCalls"], lifetimes),
    module("Service/ClientTransport", messages + ["ClientEngine", "SystemIO", "Networking"]),
    module("Service/ClientV3", client),
    module("Service/Cryptography", cores + ["CLibraries"]),
    module("Service/MemberRunning", running),
    module("Service/PeerTransport", running + ["MemberRunning", "Monitoring"]),
    module("Service/ClientAPI", running + ["Inflating", "MemberRunning", "Monitoring"]),
    module("Service/ClientAPIV2", running + ["MemberRunning", "Monitoring"]),
    .target(
      name: "CResolver",
      path: "Sources/Service/CResolver",
      linkerSettings: [.linkedLibrary("resolv")]
    ),
    module(
      "Service/Discovery",
      cores + ["ClientEngine", "CResolver", "GRPCFormat", "Networking", "SystemIO"]
    ),
    module("Service/Proxying", client + ["ClientAPI", "Monitoring", "WatchCore"]),
    module(
      "Service/ServerProgram",
      running + [
        "ClientAPI", "ClientAPIV2", "ClientEngine", "ClientTransport", "Cryptography", "Discovery",
        "MemberRunning", "Monitoring", "PeerTransport", "Proxying", "YAMLReading",
      ]
    ),

    module("DataDir/DataDirReading", formats),
    module(
      "DataDir/Unpacking",
      formats + ["DataDirReading", "Inflating", "RemoteFiles", "SystemIO"]
    ),
    module("DataDir/Findings", formats + ["DataDirReading"]),
    module("DataDir/DataDirCheck", formats + ["DataDirReading", "Findings"]),
    module("DataDir/RepairProof", engines + ["DataDirReading", "Findings", "DataDirCheck"]),
    module(
      "DataDir/Histories",
      formats + ["StoreV2", "DataDirReading", "Findings", "DataDirCheck"]
    ),
    module(
      "DataDir/DataDirAdvice",
      formats + ["DataDirReading", "Findings", "DataDirCheck", "Histories"]
    ),
    module("DataDir/DataDirComparison", formats + directory),
    module("DataDir/Explaining", formats + ["Findings"]),
    module("DataDir/ReportDrawing", formats + directory + ["DataDirComparison"]),
    module("DataDir/Replay", engines + directory + ["Cryptography"]),
    module("DataDir/ProofReading", engines + directory + ["RepairProof", "Replay", "WALStore"]),
    module("DataDir/DataDirWriting", member + directory + ["ProofReading", "Replay"]),
    module("DataDir/KubernetesObjects", cores + ["Cryptography", "DataDirReading"]),
    module(
      "DataDir/Deployments",
      system + ["DataDirReading", "KubernetesObjects", "Unpacking", "YAMLReading"]
    ),
    module(
      "DataDir/DataDirRepair",
      member + directory + ["DataDirWriting", "ProofReading", "RepairProof", "Replay"]
    ),
    module(
      "DataDir/AssayKit",
      member + directory + [
        "DataDirComparison", "DataDirRepair", "DataDirWriting", "Deployments", "KubernetesObjects",
        "RemoteFiles", "RepairProof", "Replay", "SystemIO", "Unpacking",
      ]
    ),

    module("Harness/PropertyTesting", system),
    module("Harness/DataDriven", []),
    module("Harness/Linearizability", formats),
    module("Harness/RaftInteraction", cores + ["DataDriven"]),
    module("Harness/Simulation", cores + ["PropertyTesting"]),
    module("Harness/ImplementationLaws", cores + ["PropertyTesting", "Simulation", "SystemIO"]),
    module(
      "Harness/EtcdSimulation",
      member + directory + ["EtcdMember", "Linearizability", "PropertyTesting", "Replay"]
    ),
    module(
      "Harness/Conformance",
      client + [
        "SchemaFormat", "BoltStore", "BackendStore", "MVCCStore", "Linearizability",
        "PropertyTesting",
      ]
    ),
    module("Harness/LoadGeneration", client),
    module(
      "Harness/Chaos",
      client + ["AssayKit", "EtcdSimulation", "Linearizability", "PropertyTesting", "SchemaFormat"]
    ),

    tool(
      "assay",
      member + directory + [
        "DataDirRepair", "DataDirWriting", "DataDriven", "EtcdSimulation", "Explaining",
        "KubernetesObjects", "Linearizability", "PropertyTesting", "RaftInteraction", "Replay",
        "ReportDrawing", "Simulation", "SystemIO", "CStartup", "GRPCFormat", "ClientEngine",
        "Networking", "ClientTransport", "Conformance", "LoadGeneration", "AssayKit",
        "DataDirComparison", "Deployments", "Unpacking", "YAMLReading", "ImplementationLaws",
        "Chaos", "Monitoring", "ProofReading", "RemoteFiles",
      ]
    ),
    tool("assayd", ["ServerProgram", "SystemIO"], linking: [staticRuntime]),
    tool(
      "benchmarks",
      member + directory + [
        "AssayKit", "ImplementationLaws", "PropertyTesting", "Replay", "Simulation", "SystemIO",
      ],
      exclude: ["go"]
    ),
    tool("damage", system + ["DamageRecipes", "Findings"]),
    tool("fuzz", system + ["FuzzEngine"]),
    tool("laws", ["LawCatalog", "TestedPrograms", "PropertyTesting"]),

    support("TestSupport", ["Environment"]),
    support("TestRunning", ["PropertyTesting", "SystemIO"]),
    support("FileImages", formats),
    support("ToolDriver", ["TestSupport"]),
    support("HTTPDriver", ["ByteCoding", "Networking"]),
    support("MemberDriver", member + ["EtcdMember"]),
    support(
      "ClientDriver",
      running + ["ClientAPI", "ClientEngine", "MemberDriver", "PropertyTesting"]
    ),
    support("DamageRecipes", formats + directory + ["FileImages"]),
    support(
      "FuzzEngine",
      formats + directory + [
        "BoltStore", "DamageRecipes", "Deployments", "Explaining", "FileImages",
        "KubernetesObjects",
        "TestSupport", "Unpacking",
      ]
    ),
    support(
      "CoreLaws",
      cores + ["DataDirCheck", "FileImages", "Findings", "PropertyTesting", "Simulation"]
    ),
    support("StorageLaws", member + directory + ["FileImages", "PropertyTesting", "TestSupport"]),
    support(
      "StateLaws",
      member + directory + [
        "CoreLaws", "EtcdMember", "Linearizability", "MemberDriver", "PropertyTesting", "Replay",
      ]
    ),
    support(
      "RepairLaws",
      member + directory + [
        "DataDirRepair", "DataDirWriting", "EtcdMember", "MemberDriver", "PropertyTesting",
        "ProofReading", "RepairProof", "Replay", "SystemIO",
      ]
    ),
    support(
      "LawCatalog",
      cores + [
        "CoreLaws", "EtcdSimulation", "ImplementationLaws", "PropertyTesting", "RepairLaws",
        "Simulation", "StateLaws", "StorageLaws",
      ]
    ),
    support(
      "TestedPrograms",
      cores + [
        "CoreLaws", "DataDriven", "ImplementationLaws", "PropertyTesting", "RaftInteraction",
        "ToolDriver",
      ]
    ),

    tests("ByteCoding", system + ["CChecksum", "ToolDriver"]),
    tests("Environment", system),
    tests("ProtoWire", formats),
    tests("EtcdMessages", formats + ["FileImages"]),
    tests("SchemaFormat", formats),
    tests("WALFormat", formats),
    tests("SnapFormat", formats),
    tests("BoltFormat", formats + ["FileImages", "SystemIO"]),
    tests("GRPCFormat", messages),
    tests("KeyIndexing", cores),
    tests("RaftCore", cores),
    tests("LeaseCore", cores),
    tests("AuthCore", cores),
    tests("WatchCore", cores),
    tests("StoreV2", cores + ["SystemIO"]),
    tests("ClusterState", cores + directory + ["SystemIO"]),
    tests("BoltStore", engines + ["FileImages", "SystemIO"]),
    tests("BackendStore", engines + ["SystemIO"]),
    tests("MVCCStore", engines + ["SystemIO"]),
    tests("Applying", engines),
    tests("WALStore", member + directory + ["DamageRecipes", "SystemIO"]),
    tests("SnapStore", member + ["DamageRecipes"]),
    tests("EtcdMember", member + directory + ["EtcdMember", "MemberDriver", "Replay"]),
    tests("PeerTransport", running + ["MemberRunning", "PeerTransport", "ToolDriver"]),
    tests("Cryptography", ["Cryptography", "Networking", "ToolDriver"]),
    tests("SystemIO", system),
    tests("ClientAPI", running + ["ClientAPI", "MemberDriver", "MemberRunning"]),
    tests(
      "ClientEngine",
      running + ["ClientDriver", "ClientEngine", "MemberDriver", "PropertyTesting"]
    ),
    tests("Proxying", client + ["ClientDriver", "PropertyTesting", "Proxying"]),
    tests("Discovery", cores + ["Discovery"]),
    tests("Monitoring", system + ["Monitoring"]),
    tests("Networking", system + ["Networking"], exclude: ["Certificates"]),
    tests(
      "DataDirReading",
      formats + directory + ["DamageRecipes", "FileImages", "PropertyTesting", "SystemIO"]
    ),
    tests(
      "DataDirCheck",
      formats + directory + [
        "AssayKit", "DamageRecipes", "DataDirComparison", "DataDirRepair", "FileImages",
        "PropertyTesting", "Replay", "SystemIO",
      ]
    ),
    tests(
      "DataDirRepair",
      formats + directory + [
        "DamageRecipes", "DataDirRepair", "DataDirWriting", "FileImages", "PropertyTesting",
        "RepairProof", "Replay", "SystemIO", "ToolDriver",
      ]
    ),
    tests(
      "RepairProperty",
      formats + directory + [
        "DamageRecipes", "DataDirRepair", "LawCatalog", "PropertyTesting", "RepairLaws", "SystemIO",
        "ToolDriver",
      ],
      exclude: ["rare-cases.txt"]
    ),
    tests(
      "DataDirWriting",
      member + directory + ["DamageRecipes", "DataDirWriting", "Replay", "SystemIO"]
    ),
    tests(
      "Unpacking",
      member + directory + [
        "DamageRecipes", "EtcdMember", "FuzzEngine", "MemberDriver", "Replay", "Unpacking",
      ]
    ),
    tests("Deployments", system + ["Deployments", "ToolDriver", "YAMLReading"]),
    tests("Findings", ["DataDirReading", "Findings"]),
    tests("Explaining", ["Findings", "Explaining"]),
    tests(
      "KubernetesObjects",
      cores + ["DamageRecipes", "KubernetesObjects", "PropertyTesting", "SystemIO"]
    ),
    tests(
      "ReportDrawing",
      formats + directory + [
        "AssayKit", "DamageRecipes", "DataDirComparison", "DataDirRepair", "ReportDrawing",
      ]
    ),
    tests(
      "Replay",
      engines + directory + ["DataDirComparison", "DamageRecipes", "Replay", "SystemIO"]
    ),
    tests("PropertyTesting", system + ["PropertyTesting"]),
    tests("TestedPrograms", ["assay", "laws", "ToolDriver"]),
    tests(
      "ImplementationLaws",
      ["assay", "ImplementationLaws", "PropertyTesting", "Simulation", "ToolDriver"]
    ),
    tests("DataDriven", ["DataDriven"]),
    tests("Linearizability", formats + ["Linearizability"]),
    tests("RaftInteraction", ["DataDriven", "RaftInteraction"]),
    tests("Simulation", cores + ["LawCatalog", "PropertyTesting", "Simulation"]),
    tests("EtcdSimulation", ["EtcdSimulation", "LawCatalog", "PropertyTesting"]),
    tests(
      "Server",
      running + [
        "assay", "ServerProgram", "ClientAPI", "Cryptography", "HTTPDriver", "Linearizability",
        "ClientEngine", "ClientTransport", "ClientV3",
        "ToolDriver", "YAMLReading",
      ]
    ),
    tests("Conformance", messages + ["Conformance", "ToolDriver"]),
    tests("LoadGeneration", ["LoadGeneration"]),
    tests("Fuzz", formats + directory + ["DamageRecipes", "FileImages", "FuzzEngine", "SystemIO"]),
    tests("KeyIndexCompaction", cores + ["CoreLaws", "PropertyTesting"]),
    tests("RaftSafety", cores + ["CoreLaws", "PropertyTesting", "Simulation"]),
    tests("Property", ["PropertyTesting", "StorageLaws"]),
    tests("StateProperty", ["PropertyTesting", "StateLaws"]),
    tests(
      "WALSweep",
      member + directory + [
        "AssayKit", "DataDirComparison", "DataDirRepair", "EtcdMember", "MemberDriver",
        "RepairLaws", "Replay", "SystemIO",
      ]
    ),
    tests("VerifyRepair", ["assay", "ToolDriver"]),
    tests(
      "CLI",
      formats + [
        "assay", "AssayKit", "DamageRecipes", "Findings", "PropertyTesting", "RepairLaws",
        "SystemIO", "ToolDriver", "YAMLReading",
      ],
      exclude: ["Transcripts"]
    ),
    tests(
      "Parity",
      member + directory + [
        "assay", "DamageRecipes", "DataDirRepair", "EtcdMember", "EtcdSimulation", "Explaining",
        "FuzzEngine", "HTTPDriver", "Networking",
        "MemberDriver", "PropertyTesting", "RepairLaws", "Replay", "SystemIO", "ToolDriver",
      ]
    ),
    tests("AssayKit", ["ToolDriver"]),
    tests(
      "Replacement",
      running + [
        "assay", "ClientDriver", "ClientEngine", "Deployments", "MemberDriver", "PropertyTesting",
      ]
    ),
    tests("Drill", ["assay", "ToolDriver"]),
    tests("Life", client + ["assay", "PropertyTesting", "ToolDriver"]),
    tests("Mutants", ["LawCatalog"], exclude: ["Mutants"]),
    tests("Manual", ["assay", "laws", "Findings", "ToolDriver"]),
    tests("Tidy", ["ToolDriver"]),
  ],
  swiftLanguageModes: [.v6]
)

// A suite that is not wanted is not built. `ASSAY_SUITES=CLI,DataDirRepair` names the wanted ones;
// otherwise those that need real peers are wanted only with `ASSAY_PEERS`.
let named = Context.environment["ASSAY_SUITES"]?.split(separator: ",").map { "\($0)Tests" }
let withPeers = ["ParityTests", "LifeTests", "DrillTests", "AssayKitTests"]
let hasPeers = Context.environment["ASSAY_PEERS"] != nil
package.targets.removeAll { target in
  target.isTest && !(named?.contains(target.name) ?? (hasPeers || !withPeers.contains(target.name)))
}

// Nor is what only other suites use. Tests run `assayd` without depending on it.
if named != nil {
  var used = Set(package.products.map(\.name) + ["assayd"])
  var next = package.targets.filter { $0.isTest || used.contains($0.name) }
  while let target = next.popLast() {
    for case .byNameItem(let name, _) in target.dependencies where used.insert(name).inserted {
      next += package.targets.filter { $0.name == name }
    }
  }
  package.targets.removeAll { !$0.isTest && !used.contains($0.name) }
}

// With `ASSAY_OPTIMIZE`, a debug build is made for one long run of tests and laws. It compiles each
// module in one piece, without debug information, and optimizes it, but keeps the assertions.
if Context.environment["ASSAY_OPTIMIZE"] != nil {
  // These have few inner loops, so they are not worth the time to optimize.
  let unoptimized: Set = [
    "AssayKit", "Chaos", "ClientAPIV2", "ClientV3", "Conformance", "DataDirComparison",
    "DataDriven", "Discovery", "Explaining", "LawCatalog", "LoadGeneration",
    "Monitoring", "Proxying", "RaftInteraction", "ReportDrawing", "ServerProgram", "TestedPrograms",
    "ToolDriver",
  ]
  // The compiler's checks of its own output take a tenth of its time.
  let whole =
    ["-whole-module-optimization", "-disable-batch-mode", "-num-threads", "2"]
    + ["-gnone", "-sil-verify-none", "-disable-llvm-verify"].flatMap { ["-Xfrontend", $0] }
  for target in package.targets where target.swiftSettings != nil {
    let isOptimized = target.type == .regular && !unoptimized.contains(target.name)
    let flags = whole + (isOptimized ? ["-O", "-assert-config", "Debug"] : [])
    target.swiftSettings?.append(.unsafeFlags(flags, .when(configuration: .debug)))
  }
  package.targets.first { $0.name == "CChecksum" }?.cSettings = [.unsafeFlags(["-O2"])]
}
