import Foundation
import Testing
import ToolDriver
import YAMLReading

/// Cancels the test case, with the reason, on a machine that lacks a program.
///
/// `.ci/run` installs these programs and sets `ASSAY_ALL_PROGRAMS`; then the case fails.
func requireProgram(_ name: String) throws {
  let isThere = try Tool.shell("command -v \(name)").status == 0
  if !isThere, ProcessInfo.processInfo.environment["ASSAY_ALL_PROGRAMS"] == nil {
    try Test.cancel("\(name) is not installed")
  }
  try #require(isThere, "\(name) is not installed")
}

/// Cancels the test case on a machine without libyaml, unless `ASSAY_ALL_PROGRAMS` is set.
func requireYAML() throws {
  if !YAMLReader.isAvailable, ProcessInfo.processInfo.environment["ASSAY_ALL_PROGRAMS"] == nil {
    try Test.cancel("libyaml is not installed")
  }
}
