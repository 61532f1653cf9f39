import Linearizability
import TestRunning
import Testing

/// Histories as text, in each format.
@Suite(.deadline)
struct RecordedHistoryTests {
  private func history(_ text: String) throws(HistoryError) -> RecordedHistory {
    try RecordedHistory(parsing: Array(text.utf8))
  }

  private func operations(_ text: String) throws(HistoryError) -> [String] {
    try history(text).operations.map { "\($0.process) \($0.describe())" }
  }

  @Test func `a log has its columns after its marks or at the start of the line`() throws {
    let log = """
      INFO  jepsen.core - Worker 0 starting
      INFO  jepsen.util - 0\t:invoke\t:write\t3
      2020-01-02 10:00:00,001 INFO jepsen.util: 1 :invoke :read nil
      0\t:ok\t:write\t3
      1 :fail :read :timed-out
      4 :invoke :cas [3 4]
      INFO  jepsen.util - 4\t:fail\t:cas\t[3 4]
      :nemesis\t:info\t:start\tnil
      INFO  jepsen.util - 2\t:invoke\t:write\t7
      INFO  jepsen.util - 2\t:info\t:write\t:timed-out
      """
    #expect(
      try operations(log) == ["0 write 3", "4 cas 3 4 -> other value", "2 write 7 -> ?"]
    )
  }

  @Test func `EDN may be lines, or one vector with records`() throws {
    let lines = """
      {:process 0, :type :invoke, :f :append, :key "a", :value "x\\ty"} ; a comment
      {:process :nemesis, :type :info, :f :start, :value #{"n1" "n2"}}
      {:process 0, :type :ok, :f :append, :key "a", :value "x\\ty"}
      """
    #expect(try operations(lines) == ["0 append \"x\ty\""])
    let vector = """
      [#jepsen.history.Op{:index 0, :process 1, :type :invoke, :f :cas, :value [5 [nil 2]]}
       #_ {:ignored true}
       #jepsen.history.Op{:index 1, :process 1, :type :ok, :f :cas, :value [5 [nil 2]]}
       {:process 1, :type :invoke, :f :read, :value [5 nil]}
       {:process 1, :type :ok, :f :read, :value [5 2]}]
      """
    #expect(try operations(vector) == ["1 cas nil 2", "1 read -> 2"])
    #expect(try history(vector).operations.map(\.key) == ["5", "5"])
  }

  @Test func `JSON lines have one operation each`() throws {
    let lines = """
      {"process":1,"start":5,"f":"write","key":"x","value":2}

      {"process":0,"start":1,"end":2,"f":"read","key":"x","value":null}
      {"process":0,"start":3,"end":4,"f":"cas","key":"x","value":["1",2],"ok":false}
      """
    #expect(
      try operations(lines) == ["0 read -> nil", "0 cas 1 2 -> other value", "1 write 2 -> ?"]
    )
  }

  @Test func `requests to etcd have the field names of its API`() throws {
    let lines = """
      {"process":0,"start":1,"end":2,"txn":{"compare":[{"key":"a","target":"VERSION",\
      "result":"GREATER","version":0}],"success":[],"failure":[{"request_put":{"key":"a",\
      "value":"1"}}]},"response":{"header":{"revision":2},"responses":[{"response_put":{}}]}}
      {"process":0,"start":3,"end":4,"range":{"key":"a"},"response":{"header":{"revision":2},\
      "kvs":[{"key":"a","value":"1","create_revision":2,"mod_revision":2,"version":1}],"count":1}}
      """
    #expect(
      try operations(lines) == [
        "0 txn if version(a) > 0 then nothing else put a (1 byte) -> else at revision 2",
        "0 get a -> 1 (changed at 2) at revision 2",
      ]
    )
    let verdict = try history(lines).verdicts(initialValue: nil, workMax: 1000)[0].verdict
    #expect(verdict == .linearizable)
  }

  @Test(arguments: [
    ("", "line 1: the file has no operation"),
    ("\u{0}\u{1}\u{2}", "line 1: the file has no operation"),
    ("{:process 0", "line 1: the history ends inside a value"),
    ("[{:process 0, :type :invoke, :f :read}", "line 1: the history ends inside a vector"),
    ("\n{:process 0, :type :odd, :f :read}", "line 2: unknown :type :odd"),
    ("{:process 0, :type :ok, :f :read}", "line 1: process 0 has sent no request"),
    (
      "1 :invoke :read nil\n1 :invoke :read nil",
      "line 2: process 1 still waits for the answer to line 1"
    ),
    ("1 :invoke :read nil", "line 1: no operation has an answer, so there is nothing to check"),
    (
      "0 :invoke :write 1 0 :ok :write 1",
      "line 1: expected one event: process, type, function, value"
    ),
    ("{:process \"0\", :type :ok, :f :read}", "line 1: :process must be a number or :nemesis"),
    ("{:process 0, :type :ok, :f :read, :Value 1}", "line 1: unknown key :Value, expected :value"),
    (
      #"{"process":0,"start":1,"End":2,"f":"read"}"#,
      #"line 1: unknown field "End", expected process, start, end, f, key, value, ok"#
    ),
    (
      #"{"process":0,"start":1,"start":2,"f":"read"}"#, #"line 1: the field "start" is there twice"#
    ),
    (
      #"{"process":0,"start":1,"end":2,"f":"write","ok":false}"#,
      #"line 1: "ok" is true, or false for a cas that found another value"#
    ),
    (
      #"{"process":0,"start":1,"range":{},"response":{}}"#,
      #"line 1: an operation with a "response" needs an "end""#
    ),
    ("1 :invoke :cas 3", "line 1: :cas needs a value [expected new]"),
    ("{\"process\":0}", "line 1: an operation needs the whole numbers \"process\" and \"start\""),
    (
      "{\"process\":0,\"start\":2,\"end\":1,\"f\":\"read\"}",
      "line 1: \"end\" must be a number that is not less than \"start\""
    ),
    (
      "{\"process\":0,\"start\":2,\"put\":{\"name\":1}}",
      "line 1: etcdserverpb.PutRequest has no field name"
    ),
  ])
  func `an error names its line`(text: String, message: String) {
    #expect {
      try history(text)
    } throws: {
      "\($0)" == message
    }
  }

  @Test func `nothing is nested too deeply to be refused`() {
    for opening in ["[", "{", "(", "#{", "#_", "{:a ", "{\"a\":[", "0 :invoke :read ["] {
      let text = String(repeating: opening, count: 100_000)
      #expect(throws: HistoryError.self) { try history(text) }
    }
  }

  @Test func `the initial value is what the first read may find`() throws {
    let log = "0 :invoke :read nil\n0 :ok :read 7"
    let history = try history(log)
    let verdicts = [nil, "7", "8"].map {
      history.verdicts(initialValue: $0, workMax: 1000)[0].verdict == .linearizable
    }
    #expect(verdicts == [false, true, false])
  }
}
