internal import Findings

/// Something that the result of a repair lacks, or may have wrong.
public struct Loss: Equatable, Sendable {
  /// How sure a loss is; the raw values are those of the JSON form.
  public enum Kind: String, Sendable {
    /// It is known to have existed, and is not in the result.
    case lost
    /// It can be read, and the result lacks it or has it otherwise.
    case changed
    /// A part of a file is missing, which may have had it.
    case mayBeLost = "may-be-lost"
    /// It is kept, but nothing proves it.
    case doubtful
  }

  /// How sure it is.
  public let kind: Kind
  /// What it is about; the wording may change.
  public let text: String
  /// The keys of clients that it concerns, in order; it can concern more than any file names.
  public let keys: [[UInt8]]
  /// The revisions that it concerns, if it is about some; a range ends at `.max` if it has no end.
  public private(set) var revisions: [ClosedRange<Int64>] = []
  /// The raft indexes that it concerns, if it is about entries of the WAL; likewise.
  public private(set) var indexes: ClosedRange<UInt64>?

  init(_ loss: DataLoss) {
    kind =
      switch loss.kind {
      case .lost: .lost
      case .changed: .changed
      case .mayBeLost: .mayBeLost
      case .doubtful: .doubtful
      }
    (text, keys) = (loss.text, loss.isOfKeys ? loss.keys : [])
    switch loss.subject {
    case .revisions(let ranges, _), .unreadableRows(let ranges): revisions = ranges
    case .entries(let range): indexes = range
    case .entriesAfter(let index), .tornWrites(let index):
      indexes = min(index, .max - 1) + 1 ... .max
    case _: break
    }
  }
}
