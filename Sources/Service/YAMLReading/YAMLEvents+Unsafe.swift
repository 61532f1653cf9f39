internal import CLibraries

/// Parses a text with libyaml, which is opened when the first one is made.
///
/// > Source: yaml.h, `yaml_parser_parse`.
@safe final class YAMLEvents {
  /// What libyaml has read.
  enum Event {
    /// A single value; a plain one has neither quotes nor the form of a block.
    case scalar(String, tag: String?, isPlain: Bool, anchor: String?)
    /// The value with an anchor, once more.
    case alias(String)
    /// The beginning of a sequence or a mapping.
    case start(isMapping: Bool, anchor: String?)
    /// Its end.
    case end
  }

  /// Line of the last event, from 1.
  private(set) var line = 1

  /// libyaml keeps both addresses, so neither may move.
  private let parser: UnsafeMutablePointer<yaml_parser_t>
  private let text: UnsafeMutablePointer<UInt8>

  /// The missing library or function; nil if the library can be used.
  static let missing = unsafe open_yaml().map { unsafe String(cString: $0) }

  init(_ bytes: [UInt8]) throws(YAMLError) {
    if let missing = Self.missing { throw .missingLibrary(missing) }
    unsafe parser = .allocate(capacity: 1)
    unsafe text = .allocate(capacity: bytes.count + 1)
    unsafe text.initialize(from: bytes + [0], count: bytes.count + 1)
    let isReady = unsafe yaml_parser_initialize(parser) == 1
    precondition(isReady, "no memory for a parser")
    unsafe yaml_parser_set_input_string(parser, text, bytes.count)
  }

  deinit {
    unsafe yaml_parser_delete(parser)
    unsafe parser.deallocate()
    unsafe text.deallocate()
  }

  /// Returns the next event; nil at the end of the text.
  func next() throws(YAMLError) -> Event? {
    while true {
      var event = unsafe yaml_event_t()
      guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw failure }
      defer { unsafe yaml_event_delete(&event) }
      line = unsafe event.start_mark.line + 1
      let type = unsafe event.type
      if type == YAML_STREAM_END_EVENT { return nil }
      if type == YAML_SEQUENCE_END_EVENT || type == YAML_MAPPING_END_EVENT { return .end }
      guard type >= YAML_ALIAS_EVENT else { continue }
      let anchor = unsafe event.anchor.map { unsafe String(cString: $0) }
      if type == YAML_ALIAS_EVENT { return .alias(anchor ?? "") }
      guard type == YAML_SCALAR_EVENT else {
        return .start(isMapping: type == YAML_MAPPING_START_EVENT, anchor: anchor)
      }
      let bytes = unsafe UnsafeBufferPointer(start: event.value, count: event.length)
      return .scalar(
        unsafe String(decoding: bytes, as: UTF8.self),
        tag: unsafe event.tag.map { unsafe String(cString: $0) },
        isPlain: unsafe event.style == YAML_PLAIN_SCALAR_STYLE,
        anchor: anchor
      )
    }
  }

  private var failure: YAMLError {
    let problem = unsafe parser.pointee.problem.map { unsafe String(cString: $0) } ?? "no memory"
    guard unsafe parser.pointee.error == YAML_READER_ERROR else {
      return .invalid(line: unsafe parser.pointee.problem_mark.line + 1, problem)
    }
    // Of a byte that is no text, libyaml knows only the offset.
    let before = unsafe UnsafeBufferPointer(start: text, count: parser.pointee.problem_offset)
    return .invalid(line: unsafe before.count { $0 == 0x0A } + 1, problem)
  }
}
