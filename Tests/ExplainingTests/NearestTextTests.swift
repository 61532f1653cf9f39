import Explaining
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct NearestTextTests {
  /// Returns the explanation of a text, known or guessed.
  private func nearest(_ text: String) -> String? {
    let reading = reading(text)
    return (reading.answers.first ?? reading.guesses.first)?.subject.id
  }

  private let texts: [(text: String, id: String)] = Catalogue.explanations
    .flatMap { explanation in
      explanation.messages.map { ($0.text.replacing("…", with: "17"), explanation.id) }
    }
    .filter { $0.text.split(separator: " ").count >= 4 }

  @Test func `most messages with two typing errors are found`() {
    var random = SeededGenerator(seed: 7)
    var misses: [String] = []
    for (text, id) in texts {
      var letters = Array(text)
      for _ in 0..<2 {
        let place = random.below(letters.count - 1)
        if random.chance(1, in: 2) {
          letters.remove(at: place)
        } else {
          letters.swapAt(place, place + 1)
        }
      }
      if nearest(String(letters)) != id { misses.append("\(String(letters)): \(id)") }
    }
    #expect(misses.count * 10 <= texts.count, "\(misses.count) of \(texts.count): \(misses)")
  }

  @Test func `a part of a message rarely gives the wrong explanation`() {
    var misses: [String] = []
    for (text, id) in texts {
      let words = text.split(separator: " ")
      let part = words.prefix(max(3, words.count * 2 / 3)).joined(separator: " ")
      if nearest(part) != id { misses.append("\(part): \(id)") }
    }
    #expect(misses.count * 10 <= texts.count, "\(misses.count) of \(texts.count): \(misses)")
  }

  @Test func `a guess is marked as one`() {
    let reading = reading("walbp: cra mismatch")
    #expect(reading.answers.isEmpty)
    #expect(reading.guesses.first?.isGuess == true)
  }

  @Test(arguments: [
    "", " ", "12345", "hello world", "etcd", "kubectl get pods -A", "Connection established",
    "The quick brown fox jumps over the lazy dog", "GET /index.html HTTP/1.1 200",
    "npm ERR! code ELIFECYCLE", "Traceback (most recent call last):", "\u{0}\u{1}\u{ff}",
    "Segmentation faults are fun for everybody at the party tonight",
  ])
  func `a text that is not about etcd is not explained`(text: String) {
    #expect(nearest(text) == nil)
  }
}
