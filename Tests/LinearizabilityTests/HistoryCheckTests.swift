import Linearizability
import TestRunning
import Testing

@Suite(.deadline)
struct HistoryCheckTests {
  private typealias Action = HistoryCheck<Register>.Action

  private func write(_ value: Int, _ start: Int, _ end: Int? = nil) -> Action {
    guard let end else { return Action(process: 0, request: .write("\(value)"), start: start) }
    return Action(process: 0, request: .write("\(value)"), answer: .done, start: start, end: end)
  }

  private func read(_ value: Int, _ start: Int, _ end: Int) -> Action {
    Action(process: 0, request: .read, answer: .value("\(value)"), start: start, end: end)
  }

  @Test func `a stale read is explained by few other answers`() {
    let history = [
      write(1, 0, 1), read(1, 2, 3), write(2, 4, 5), write(9, 4, 20), read(2, 6, 7), read(1, 8, 9),
    ]
    #expect(
      HistoryCheck<Register>().verdict(on: history)
        == .notLinearizable(
          Contradiction(
            operation: 5,
            core: [1, 4, 5],
            reason: "only 2 or 9 was possible"
          )
        )
    )
  }

  @Test func `a request without an answer may take effect much later`() {
    let lost = write(1, 0)
    #expect(
      HistoryCheck<Register>().verdict(on: [lost, write(2, 1, 2), read(2, 3, 4), read(1, 5, 6)])
        == .linearizable
    )
  }

  @Test func `thousands of writes without an answer are no burden`() {
    var history = (0..<3000).map { write($0, $0) }
    history += (0..<1000).map { read($0 * 2, 4000 + $0 * 2, 4001 + $0 * 2) }
    #expect(HistoryCheck<Register>().verdict(on: history) == .linearizable)
  }

  @Test func `a search that reaches its limit is undecided`() {
    // Twenty swaps at a time, in all orders, and a value that none of them writes.
    var history = (0..<20).flatMap { from in
      (0..<20).map { to in
        Action(process: 0, request: .compareAndSwap("\(from)", "\(to)"), start: 1)
      }
    }
    history += [write(0, 0, 1)] + (0..<20).map { read($0, 2, 100) } + [read(99, 2, 101)]
    #expect(HistoryCheck<Register>(workMax: 10_000).verdict(on: history) == .undecided)
  }
}

@Suite(.deadline)
struct KeySpaceCheckTests {
  private func verdict(_ lines: String) throws -> HistoryVerdict {
    try RecordedHistory(parsing: Array(lines.utf8)).verdicts(initialValue: nil, workMax: 100_000)[0]
      .verdict
  }

  private let put = """
    {"process":0,"start":1,"end":2,"put":{"key":"a","value":"1","lease":7},\
    "response":{"header":{"revision":2}}}

    """

  private func get(_ revision: Int, isSerializable: Bool, found: Bool) -> String {
    """
    {"process":1,"start":5,"end":6,"range":{"key":"a","serializable":\(isSerializable)},\
    "response":{"header":{"revision":\(revision)},"count":\(found ? 1 : 0),"kvs":[\
    \(found ? "{\"key\":\"a\",\"value\":\"1\",\"lease\":7,\"version\":1," : "")\
    \(found ? "\"create_revision\":2,\"mod_revision\":2}" : "")]}}

    """
  }

  @Test func `only a serializable read may be old`() throws {
    #expect(try verdict(put + get(1, isSerializable: true, found: false)) == .linearizable)
    #expect(
      try verdict(put + get(1, isSerializable: false, found: false))
        == .notLinearizable(
          Contradiction(
            operation: 1,
            core: [0, 1],
            reason: "revision 2 was there before it was sent"
          )
        )
    )
  }

  @Test func `only an answer without values may leave out the lease`() throws {
    func read(_ option: String, _ fields: String) -> String {
      """
      {"process":1,"start":5,"end":6,"range":{"key":"a"\(option)},"response":{"header":\
      {"revision":2},"count":1,"kvs":[{"key":"a","version":1,"create_revision":2,\
      "mod_revision":2\(fields)}]}}

      """
    }
    #expect(try verdict(put + read(#","keys_only":true"#, "")) == .linearizable)
    #expect(try verdict(put + read(#","keys_only":true"#, #","lease":8"#)) != .linearizable)
    #expect(try verdict(put + read("", #","value":"1""#)) != .linearizable)
  }

  @Test func `the keys of a lease are deleted in one revision when it expires`() throws {
    let expiry = "{\"process\":2,\"start\":3,\"revoke\":7}\n"
    let missing = get(3, isSerializable: false, found: false)
    #expect(try verdict(put + expiry + missing) == .linearizable)
    #expect(try verdict(put + missing) != .linearizable)
    #expect(
      try verdict(put + expiry + get(3, isSerializable: false, found: true)) != .linearizable
    )
  }

  @Test func `a value that no request put is found at once`() throws {
    let found = """
      {"process":1,"start":5,"end":6,"range":{"key":"a"},"response":{"header":{"revision":3},\
      "count":1,"kvs":[{"key":"a","version":2,"create_revision":2,"mod_revision":3,"value":"3"}]}}

      """
    let lost = "{\"process\":2,\"start\":3,\"put\":{\"key\":\"a\",\"value\":\"2\"}}\n"
    #expect(
      try verdict(put + lost + found)
        == .notLinearizable(
          Contradiction(
            operation: 2,
            core: [2],
            reason: "no request put the value that a had at revision 3"
          )
        )
    )
    #expect(try verdict(put + lost.replacing("2\"}", with: "3\"}") + found) == .linearizable)
  }

  @Test func `revisions and versions without bounds are refused`() throws {
    for number in [Int.max, .min, 0, -1] {
      let line = """
        {"process":1,"start":5,"end":6,"range":{"key":"a"},"response":{"header":{"revision":3},\
        "count":1,"kvs":[{"key":"a","version":\(number),"create_revision":\(number),\
        "mod_revision":\(number)}]}}
        {"process":1,"start":5,"put":{"key":"a"}}
        """
      #expect(try verdict(put + line) != .linearizable)
    }
  }
}
