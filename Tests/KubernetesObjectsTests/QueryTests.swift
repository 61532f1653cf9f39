import ByteCoding
import KubernetesObjects
import TestRunning
import Testing

@Suite(.deadline)
struct QueryTests {
  private func object() throws -> JSONValue {
    let text = """
      {"metadata":{"name":"a","labels":{"app":"web","a.b/c":"d"}},\
      "items":[{"n":1,"t":"x"},{"n":2,"t":"y"}]}
      """
    return try JSONValue(parsing: Array(text.utf8).rawSpan)
  }

  @Test(
    arguments: [
      ("app=web", true), ("app==db", false), ("app != db", true), ("other!=x", true), ("app", true),
      ("!app", false), ("app in (db, web),a.b/c=d", true), ("app notin (web)", false),
      ("app=web,other", false), ("app=", false), ("app in web", nil), ("=x", nil), ("a>1", nil),
    ] as [(String, Bool?)]
  )
  func `labels are selected as by kubectl`(text: String, isMatch: Bool?) throws {
    #expect(LabelSelector(text)?.matches(try object()) == isMatch)
  }

  @Test(
    arguments: [
      ("{.metadata.name}", "a"), ("n={.items[*].n}", "n=1 2"), ("{.items[-1].t}{.none}", "y"),
      (#"{.metadata.labels.a\.b/c}"#, "d"), (#"{.items[?(@.t=="y")].n}"#, "2"),
      (#"{range .items[*]}{.t}{"}\n"}{end}"#, "x}\ny}\n"), ("{.items[0]}", #"{"n":1,"t":"x"}"#),
      ("{..name}", nil), ("{.items[0:1]}", nil), ("{range .items[*]}", nil), ("{.a", nil),
    ] as [(String, String?)]
  )
  func `a template is filled in or refused`(template: String, text: String?) throws {
    #expect(JSONPath(template)?.text(of: try object()) == text)
  }

  @Test func `an object in CBOR is read, and every part of it refused`() throws {
    let value: [UInt8] = [
      0xd9, 0xd9, 0xf7, 0xa2, 0x41, 0x61, 0x84, 0x20, 0xf9, 0x3e, 0x00, 0xf5, 0xf6, 0x41, 0x62,
      0xd6, 0x42, 0x68, 0x69,
    ]
    let json = try JSONValue(parsing: Array(#"{"a":[-1,1.5,true,null],"b":"aGk="}"#.utf8).rawSpan)
    #expect(try StoredObject(decoding: value.rawSpan) == .object(json))
    for count in 3..<value.count {
      let part = Array(value.prefix(count))
      #expect(throws: ObjectError.self) { try StoredObject(decoding: part.rawSpan) }
    }
  }
}
