internal import Findings

/// Something that the result of a repair lacks, or may have wrong.
public struct Loss: Equatable, Sendable {
  /// How sure a loss is; the raw values are those of the JSON form.
  public enum Kind: String, Sendable {
    /// The data is known to have existed, and is not in the result.
    case lost
    /// The data can be read in a source, but is missing or different in the result.
    case changed
    /// A part of a file is missing, and may have held the data.
    case mayBeLost = "may-be-lost"
    /// The data is in the result, but could not be verified.
    case doubtful
  }

  /// How certain the loss is.
  public let kind: Kind
  /// A description of the lost data; the wording may change.
  public let text: String
  /// The affected keys, sorted; keys that no file names may be affected too.
  public let keys: [[UInt8]]
  /// The affected revisions, if any; an open range ends at `.max`.
  public private(set) var revisions: [ClosedRange<Int64>] = []
  /// The raft indexes of the lost WAL entries, if any; an open range ends at `.max`.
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
    case .revisions(let ranges), .unreadableRows(let ranges): revisions = ranges
    case .anything: revisions = [2 ... .max]
    case .entries(let range), .cutEntries(let range, _), .skippedEntries(let range): indexes = range
    case .entriesAfter(let index), .truncatedWrites(let index):
      indexes = min(index, .max - 1) + 1 ... .max
    case _: break
    }
  }
}
