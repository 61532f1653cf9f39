import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

@Suite(
  .deadline,
  .enabled(
    if: ["1", "lab"].contains(ProcessInfo.processInfo.environment["ASSAY_PEERS"]),
    "needs git, and builds a package: run Tools/check peers"
  )
)
struct AssayKitPackageTests {
  private static let isLab = ProcessInfo.processInfo.environment["ASSAY_PEERS"] == "lab"
  private static let buildAll = "swift build --package-path doctor --disable-dependency-cache >&2"
  /// Resolves the tagged version, but compiles only its lowest module.
  ///
  /// A full build takes minutes, so the program is linked with the modules of this checkout.
  private static let buildWithCheckout = """
    \(buildAll) --target ByteCoding
    set --
    for map in "$BUILT"/C*.build/module.modulemap; do set -- "$@" -Xcc "-fmodule-map-file=$map"; done
    grep -v '/assay.build/\\|/CStartup.build/' "$BUILT/assay.product/Objects.LinkFileList" > objects
    swiftc -swift-version 6 -I "$BUILT/Modules" "$@" doctor/Sources/doctor/main.swift @objects \
      -o doctor/.build/debug/doctor >&2
    """

  @Test func `the program of the article builds against a tagged version, and repairs`() throws {
    let scratch = try Scratch()
    let page = Repository.path("Sources/DataDir/AssayKit/AssayKit.docc/AssayKit.md")
    let blocks = try String(contentsOfFile: page, encoding: .utf8)
      .components(separatedBy: "```swift\n").dropFirst()
      .compactMap { $0.components(separatedBy: "```").first }
    try #require(blocks.count == 2)
    // Users depend on a tagged version, which the package manager treats differently from a folder.
    let tagged = #"url: "file://\#(scratch.path("assay"))", from: "0.1.0""#
    let manifest = blocks[0].replacing(#"path: "../assay""#, with: tagged)
    try #require(manifest != blocks[0])
    let files = ["Package.swift": manifest, "Sources/doctor/main.swift": blocks[1]]
    _ = try scratch.write(files.mapValues { Array($0.utf8) }, below: "doctor")
    let script = """
      set -e
      unset ASSAY_OPTIMIZE
      mkdir "$WORK/assay"
      cd "$CHECKOUT"
      cp -R Package.swift Sources Tests Tools "$WORK/assay"
      cp -R Fixtures/etcd-3.5 "$WORK/torn"
      cd "$WORK"
      printf "\\0\\4\\0\\0\\0\\0\\0\\0\\10\\2\\20\\1\\32\\371\\7\\10" |
        dd of="$(ls torn/member/wal/*.wal)" bs=1 seek=1396992 conv=notrunc status=none
      git -C assay init --quiet
      git -C assay add --all
      git -C assay -c user.name=test -c user.email=test@example.com commit --quiet -m release
      git -C assay tag 0.1.0
      \(Self.isLab ? Self.buildAll : Self.buildWithCheckout)
      doctor/.build/debug/doctor torn repaired
      """
    let products = URL(filePath: Tool.path).deletingLastPathComponent().path
    let places = ["WORK": scratch.path, "CHECKOUT": Repository.path(""), "BUILT": products]
    let run = try Tool.run("/bin/sh", ["-c", script], environment: places)
    try #require(run.status == 0, "\(run.errors.suffix(4000))")
    #expect(run.output == "warning wal.torn-tail\nrepaired: 7064 entries, 812 rows\n")
  }
}
