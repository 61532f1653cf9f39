import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The page of `assay verify --html` in headless Chromium.
@Suite(
  .deadline,
  .serialized,
  .enabled(if: Release.isWanted, "needs Chromium: run Tools/check peers")
)
struct BrowserTests {
  /// Loads the unchanged page in a frame, and prints what the browser has made of it.
  private static let probe = """
    <iframe src="report.html" width="1200" height="800" onload="probe(this.contentWindow)"></iframe>
    """
  private static let script = """
    <script>function probe(view) {
      const page = view.document, all = selector => [...page.querySelectorAll(selector)];
      const color = element => view.getComputedStyle(element).backgroundColor;
      const canvas = all("canvas")[1], box = canvas.getBoundingClientRect();
      const ring = all(".ring")[0].getBoundingClientRect();
      const x = ring.x + ring.width / 2, y = ring.y + ring.height / 2, scale = 1024 / box.width;
      const pixel = canvas.getContext("2d")
        .getImageData((x - box.x) * scale, (y - box.y) * scale, 1, 1).data.slice(0, 3);
      canvas.dispatchEvent(new view.PointerEvent("pointermove", { clientX: x, clientY: y }));
      const facts = [
        "dark " + (color(page.body).match(/\\d+/)[0] < 128),
        "ring on damage " + (`rgb(${pixel.join(", ")})` == color(all(".legend .damaged")[0])),
        all("output")[1].value,
        "next step in sight " + (all("header pre")[0].getBoundingClientRect().bottom < 800),
        "maps " + all("canvas").length,
        "injected " + all("img").length,
      ];
      view.frameElement.width = 400;
      facts.push("fits a phone " + (page.documentElement.scrollWidth <= 400));
      document.body.textContent = facts.join("; ");
    }</script>
    """

  @Test(arguments: [false, true])
  func `a browser shows the verdict, and the damage where it lies`(isDark: Bool) throws {
    let scratch = try Scratch()
    let paths = try ["m1", "m2", "m3"].map { name in
      let source = Repository.path("Fixtures/etcd-3.5-three-members/" + name)
      return try scratch.copy(of: source, as: name + "'\"><img src=x>")
    }
    let branches = try Tool.assay("bolt", "pages", paths[1], "--type", "branch").output
    let page = try #require(Int(branches.prefix { $0 != " " }))
    let database = URL(fileURLWithPath: paths[1] + "/member/snap/db")
    var bytes = try Data(contentsOf: database)
    bytes.resetBytes(in: page * 4096..<(page + 1) * 4096)
    try bytes.write(to: database)
    #expect(try Tool.assay(["verify", "--html", scratch.path("report.html")] + paths).status == 4)
    try scratch.write(Array((Self.script + Self.probe).utf8), to: "probe.html")
    let run = try Tool.shell(
      """
      cd '\(scratch.path)' && chromium --headless --no-sandbox --disable-gpu --user-data-dir=profile \
      --allow-file-access-from-files --blink-settings=preferredColorScheme=\(isDark ? 0 : 1) \
      --dump-dom probe.html
      """
    )
    let expected = """
      dark \(isDark); ring on damage true; Page \(page) at byte \(page * 4096): damaged; \
      next step in sight true; maps 3; injected 0; fits a phone true
      """
    #expect(run.output.contains(expected), "\(run.output.suffix(300)) \(run.errors.suffix(500))")
  }
}
