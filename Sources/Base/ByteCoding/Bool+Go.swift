extension Bool {
  /// Reads a value as etcd reads that of a flag; nil for any other text.
  ///
  /// > Source: `ParseBool` in Go's package `strconv`.
  package init?(goText text: String) {
    switch text {
    case "1", "t", "T", "true", "TRUE", "True": self = true
    case "0", "f", "F", "false", "FALSE", "False": self = false
    case _: return nil
    }
  }
}
