import Foundation
import Testing
import ToolDriver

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
