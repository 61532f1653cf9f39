import Environment
import Monitoring
import TestRunning
import Testing

@Suite(.deadline)
struct MetricsTests {
  private func text(_ write: (inout MetricsText) -> Void) -> String {
    var text = MetricsText()
    write(&text)
    return String(decoding: text.bytes, as: UTF8.self)
  }

  @Test func `a metric has its help, its type and its labels`() {
    let written = text { $0.gauge("up", "Whether it is up.", 1, ["a": "1", "b": "x\"\\\ny"]) }
    #expect(
      written
        == "# HELP up Whether it is up.\n# TYPE up gauge\nup{a=\"1\",b=\"x\\\"\\\\\\ny\"} 1\n"
    )
  }

  @Test func `the buckets of a histogram count what is not above their limit`() {
    var histogram = Histogram(start: 1, factor: 2, count: 3)
    for value in [0.5, 1, 1.5, 4, 5] { histogram.add(value) }
    #expect(histogram.limits == [1, 2, 4] && histogram.count == 5)
    let lines = text { $0.histogram("h", "Help.", histogram) }.split(separator: "\n").dropFirst(2)
    #expect(
      Array(lines) == [
        "h_bucket{le=\"1\"} 2", "h_bucket{le=\"2\"} 3", "h_bucket{le=\"4\"} 4",
        "h_bucket{le=\"+Inf\"} 5", "h_sum 12.0", "h_count 5",
      ]
    )
  }

  @Test func `the limits of buckets are written as Go writes them`() {
    let limits = ["0.0001", "2.5", "524288", "1e+06", "1.048576e+06"]
    let written = text {
      $0.histogram("h", "Help.", Histogram(limits: limits.compactMap(Double.init)))
    }
    #expect(limits.filter { !written.contains("{le=\"\($0)\"}") } == [])
  }

  @Test func `writes and syncs are counted by what the file is for`() throws {
    let files = MeasuredFileSystem(InMemoryFileSystem())
    for directory in ["d", "d/wal", "d/snap"] { try files.createDirectory(directory) }
    let log = try files.create("d/wal/0.wal")
    try log.write([1, 2, 3], at: 0)
    try log.syncData()
    let snapshot = try files.create("d/snap/1.snap")
    try snapshot.write([1], at: 0)
    try snapshot.sync()
    let times = files.times.current
    #expect(times.logByteCount == 3 && times.logWrites.count == 1 && times.logSyncs.count == 1)
    #expect(times.snapshotSyncs.count == 1 && times.databaseSyncs.count == 0)
  }

  @Test func `a commit ends with the sync of its meta page`() throws {
    let files = MeasuredFileSystem(InMemoryFileSystem())
    let database = try files.create("db")
    var page = [UInt8](repeating: 0, count: 4096)
    for id in 1...3 {
      try database.write(page + page, at: 2 * 4096)
      try database.syncData()
      #expect(files.times.current.commits.count == id - 1)
      page[8] = 4
      try database.write(page, at: id % 2 * 4096)
      page[8] = 0
      try database.syncData()
      #expect(files.times.current.commits.count == id)
    }
  }
}
