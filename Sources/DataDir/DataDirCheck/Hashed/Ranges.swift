internal import ByteCoding

extension Array {
  /// Returns the same numbers in ascending ranges that neither overlap nor touch.
  package func merged<Bound: FixedWidthInteger>() -> Self where Element == ClosedRange<Bound> {
    sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { all, next in
      guard let last = all.last,
        next.lowerBound <= last.upperBound || next.lowerBound - 1 == last.upperBound
      else { return all.append(next) }
      all[all.count - 1] = last.lowerBound...Swift.max(last.upperBound, next.upperBound)
    }
  }

  /// Whether one of some merged ranges has a number.
  package func holds<Bound>(_ number: Bound) -> Bool where Element == ClosedRange<Bound> {
    overlaps(number...number)
  }

  /// Whether one of some merged ranges has all of another range.
  package func covers<Bound>(_ other: ClosedRange<Bound>) -> Bool
  where Element == ClosedRange<Bound> {
    let place = partitioningIndex { $0.upperBound >= other.upperBound }
    return place < count && self[place].lowerBound <= other.lowerBound
  }

  /// Whether one of some merged ranges overlaps another range.
  package func overlaps<Bound>(_ other: ClosedRange<Bound>) -> Bool
  where Element == ClosedRange<Bound> {
    let place = partitioningIndex { $0.upperBound >= other.lowerBound }
    return place < count && self[place].lowerBound <= other.upperBound
  }
}

extension ClosedRange where Bound: FixedWidthInteger {
  /// Returns the part that lies in another range; nil if there is none.
  package func clipped(to other: Range<Bound>) -> Self? {
    overlaps(other) ? clamped(to: other.lowerBound...other.upperBound - 1) : nil
  }

  /// Returns the parts that lie in none of some merged ranges.
  package func subtracting(_ others: [Self]) -> [Self] {
    var (parts, first) = ([Self](), lowerBound)
    for other in others[others.partitioningIndex { $0.upperBound >= lowerBound }...] {
      guard other.lowerBound <= upperBound else { break }
      if first < other.lowerBound { parts.append(first...other.lowerBound - 1) }
      guard other.upperBound < upperBound else { return parts }
      first = other.upperBound + 1
    }
    return parts + [first...upperBound]
  }
}
