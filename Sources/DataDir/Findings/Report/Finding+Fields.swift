package import ByteCoding
internal import SchemaFormat

// The fields of findings, forecasts and losses in a digest; see digest.md.

extension Severity: JSONField {}
extension Layer: JSONField {}
extension DataLoss.Kind: JSONField {}

extension JSONFields {
  /// Writes a problem by its name; when reading, returns the one that is named.
  fileprivate mutating func problem(_ problem: Problem?) -> Problem? {
    guard let name = derived("problem", problem?.name) else { return nil }
    let found = Problem.catalogue.first { $0.name == name }
    require(found != nil)
    return found
  }
}

extension Finding: JSONRecord {
  package static var blank: Self { Self(.startFails, at: Place(), observed: "", expected: "") }

  /// No command is taken from a digest; one that only the files give is asked for on their host.
  package mutating func visit(_ fields: inout JSONFields) {
    problem = fields.problem(problem) ?? problem
    fields("severity", &severity)
    fields("place", &place)
    fields("observed", &observed)
    fields("expected", &expected)
    fields("consequence", &consequence)
    fields("count", &count)
    fields.require(count > 0)
    fields("isInLog", &isInLog)
    if fields.derived("hasSteps", steps.contains(where: \.purpose.isOfFiles)) == true {
      steps = [RecoveryStep(["assay", "verify"], .verifyAll)]
    }
  }
}

extension Place: JSONRecord {
  package static var blank: Self { Self() }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("file", &file)
    fields("offset", &offset)
    fields("page", &page)
    fields("item", &item)
    fields("bucket", &bucket)
    fields("index", &index)
    if let words = fields.derived("key", key?.description) { key = .words(words) }
    let sub = fields.derived("sub", revision?.key?.revision.sub)
    let isTombstone = fields.derived("isTombstone", revision?.key?.isTombstone) ?? false
    guard let main = fields.derived("revision", revision?.main) else { return }
    revision =
      sub.map {
        .at(RevisionKey(revision: Revision(main: main, sub: $0), isTombstone: isTombstone))
      }
      ?? .within(main: main)
  }
}

extension StartForecast: JSONRecord {
  package static var blank: Self { Self(minor: "", .servesAll) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("minor", &minor)
    let first = fields.derived("firstPatch", patches.lowerBound) ?? 0
    let last = fields.derived("lastPatch", patches.upperBound == .max ? nil : patches.upperBound)
    let word = fields.derived("outcome", outcome.words.name)
    let detail = fields.derived("detail", outcome.words.detail) ?? ""
    let isServing = fields.derived("isServing", outcome.isServing) ?? false
    let cause =
      if case .lacks(.damagedData(let problem)) = outcome { problem } else { Problem?.none }
    let lack = fields.problem(cause).map(Lack.damagedData) ?? .told(detail, isServing: isServing)
    let assumed = fields.derived("assumes", assumptions.map(\.text)) ?? []
    guard fields.isReading else { return }
    let all: [StartOutcome] = [
      .servesAll, .lacks(lack),
      .refusesWrites(detail == WriteAlarm.corrupt.text ? .corrupt : .noSpace),
      .startsNewCluster, .refuses(detail), .panics(detail),
    ]
    guard let found = all.first(where: { $0.words.name == word }), first <= last ?? .max else {
      return fields.require(false)
    }
    self = Self(
      minor: minor,
      patches: first...(last ?? .max),
      found,
      assumptions: assumed.map(StartAssumption.told)
    )
  }
}

extension DataLoss: JSONRecord {
  package static var blank: Self { Self(.lost, .told("")) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("kind", &kind)
    if let text = fields.derived("text", text + keyNote) { subject = .told(text) }
  }
}
