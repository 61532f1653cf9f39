import AssayKit
import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirComparison
import DataDirReading
import DataDirRepair
import Environment
import EtcdMessages
import Findings
import Foundation
import Histories
import ProtoWire
import TestRunning
import TestSupport
import Testing

@testable import ReportDrawing

@Suite(.deadline)
struct ReportPageTests {
  private func draw(
    _ files: [String: [UInt8]],
    _ paths: [String] = [""]
  ) throws -> (page: String, reports: [TargetReport]) {
    let disk = InMemoryFileSystem(files)
    let found = try paths.map { try Verifier(disk, runner: SerialRunner()).verify($0) }
    let comparison = try MemberComparer(disk).compare(
      found.compactMap { try SourceReader($0, on: disk, progress: SilentProgress()) }
    )
    let setting = Recovery.Setting(RepairPlanner(disk, runner: SerialRunner()))
    let recovery = try Recovery(of: found, comparison: comparison, setting)
    let reports = recovery.reports
    let bytes = try ReportPage(reports, comparison: recovery.comparison, plan: recovery.plan).bytes(
      reading: disk
    )
    return (String(decoding: bytes, as: UTF8.self), reports)
  }

  private func part(of page: String, _ start: String, _ end: String) -> String {
    page.components(separatedBy: start).dropFirst().first?.components(separatedBy: end)[0] ?? ""
  }

  /// Decodes the map as the script of the page does.
  private func states(_ page: String) -> [PageMap.State] {
    part(of: page, "data-runs='", "'").matches(of: /([a-z])(\d*)/).flatMap { run in
      let state = PageMap.State.allCases[Int(run.output.1.utf8.first ?? 0) - 97]
      return Array(repeating: state, count: Int(run.output.2) ?? 1)
    }
  }

  @Test func `a healthy member has every page on the map, and no damage`() throws {
    let files = EtcdDirectory(.sample()).files
    let (page, reports) = try draw(files)
    #expect(part(of: page, "<h1>", "</h1>") == "clean")
    #expect(UInt64(states(page).count) == reports[0].facts.pages)
    #expect(Set(states(page)).isSuperset(of: [.meta, .branch, .leaf]))
    #expect(Set(states(page)).isDisjoint(with: [.damaged, .affected, .missing, .unreached]))
    #expect(page.contains("<code>/registry/pods/</code>"))
    #expect(try draw(files).page == page)
  }

  @Test func `every damaged page is marked on the map`() throws {
    var markedCount = 0
    for recipe in DatabaseRecipe.all {
      let files = recipe.files()
      let (page, reports) = try draw(files, [recipe.target(of: files)])
      let states = states(page)
      for finding in reports[0].groups.flatMap(\.causes) where finding.severity > .notice {
        guard let number = finding.place.page, number < states.count else { continue }
        #expect([.damaged, .missing].contains(states[Int(number)]), "\(recipe.name)")
        markedCount += 1
      }
    }
    #expect(markedCount > 10)
  }

  @Test func `the verdict and the first command come before everything else`() throws {
    var commandCount = 0
    for recipe in DamageRecipe.all where recipe.subject == .directory {
      let (page, reports) = try draw(recipe.files())
      let header = part(of: page, "<body>\n<header", "</header>")
      #expect(header.contains("<h1>" + reports[0].groups.verdictText), "\(recipe.name)")
      let setting = Recovery.Setting(
        RepairPlanner(InMemoryFileSystem(recipe.files()), runner: SerialRunner())
      )
      guard let step = try Recovery(of: reports, setting).plan.steps.first else { continue }
      let command: Markup = "\(step.command.text)"
      let lines = part(of: header, "<pre>", "</pre>").split(separator: "\n")
      let first = lines.first { !$0.hasPrefix("#") && $0 != "(set -e" }
      #expect(first?.utf8.starts(with: command.bytes) == true, "\(recipe.name)")
      commandCount += 1
    }
    #expect(commandCount > 10)
  }

  @Test func `damage in a segment is on the timeline`() throws {
    for recipe in WALRecipes.all {
      let (page, reports) = try draw(recipe.make())
      let isDamaged = reports[0].findings.contains {
        $0.severity > .notice && $0.place.offset != nil
      }
      #expect(!isDamaged || part(of: page, ">damage<", "</div>").contains("<b "), "\(recipe)")
    }
  }

  @Test func `events that would overlap on the timeline are counted in one mark`() throws {
    var image = MemberImage()
    for index in 13...3000 as ClosedRange<UInt64> {
      let request = InternalRaftRequest(.compaction(.with { $0.revision = 2 }))
      let data = request.encoded(as: .gogo)
      image.records.append(.entry(Entry(type: .normal, term: 2, index: index, data: data)))
    }
    let lane = part(of: try draw(image.files()).page, ">compactions<", "</div>")
    #expect(lane.components(separatedBy: "<b ").count <= 501)
    #expect(lane.contains("compact 2, near entry 13, and 5 more"))
  }

  @Test func `what a comparison finds is shown beside the members`() throws {
    for recipe in MembersRecipe.all {
      let page = try draw(recipe.files(), recipe.directories.map(\.path)).page
      let section = part(of: page, "Members side by side", "</section>")
      #expect(section.contains("<strong>\(recipe.problem.id) "), "\(recipe.name)")
    }
  }

  @Test func `keys and paths cannot inject markup`() throws {
    let attack = "'\"><\u{338}<img src=x>&amp;\u{202E}\u{1B}"
    var history = StoreHistory()
    history.put("/\(attack)/a/b", attack, lease: 0)
    var files: [String: [UInt8]] = [:]
    for (path, bytes) in EtcdDirectory(history).files { files["\(attack)/\(path)"] = bytes }
    files["\(attack)/member/wal/\(attack).wal"] = [1]
    let page = try draw(files, [attack, attack]).page
    #expect(page.contains("<code>/&#39;&#34;&#62;"))
    for text in ["<img", "<\u{338}", "'\">\u{3C}\u{338}", "&amp;", "\u{202E}", "\u{1B}"] {
      #expect(Data(page.utf8).range(of: Data(text.utf8)) == nil)
    }
  }

  @Test func `a database with random damage still gets a page`() throws {
    var random = SeededGenerator(seed: 17)
    let directory = EtcdDirectory(.sample(20))
    for _ in 0..<100 {
      var bytes = directory.image.encoded
      for _ in 0..<4 {
        bytes[random.below(bytes.count / 512) * 512 + random.below(48)] = random.bytes(1)[0]
      }
      if random.chance(1, in: 4) { bytes.removeLast(random.below(bytes.count)) }
      #expect(try draw(directory.files(database: bytes)).page.hasSuffix("</html>\n"))
    }
  }
}
