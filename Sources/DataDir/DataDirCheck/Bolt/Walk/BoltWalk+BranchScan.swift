internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings

extension BoltWalk {
  /// Reads the branch pages of a tree in tree order.
  ///
  /// Normally all pages on the level of the first leaf are taken as leaves without a look. A
  /// careful walk reads the type of every page, which only trees with leaves on different levels
  /// need.
  ///
  /// - Complexity: O(*n*) in the branch pages, or in all pages if careful; it ends because no page
  ///   is read twice
  mutating func scanBranches(_ bucket: PendingBucket, isCareful: Bool) throws(FileError)
    -> BranchScan
  {
    var scan = BranchScan()
    guard
      admit(bucket.root, from: bucket.page, item: bucket.item, bucket: bucket.path, isCycle: false)
    else { return scan }
    let root = LeafRef(
      page: bucket.root,
      lower: SeparatorTable.none,
      upper: SeparatorTable.none
    )
    scan.pending = [BranchScan.Node(ref: root, parent: -1, depth: 0)]
    var leafDepth: Int?
    while let node = scan.pending.popLast() {
      if !isCareful, let leafDepth, node.depth >= leafDepth {
        scan.leaves.append(node.ref)
      } else if let page = try branchPage(node.ref, bucket.path) {
        scan.branches.append((node.ref.page, node.parent))
        expand(page.rawSpan, node, &scan, bucket.path)
      } else {
        leafDepth = leafDepth ?? node.depth
        scan.leaves.append(node.ref)
      }
    }
    return scan
  }

  /// Reads a branch page, with its overflow up to the next page that is in use; nil if it is not a
  /// branch.
  private mutating func branchPage(
    _ ref: LeafRef,
    _ bucket: String
  ) throws(FileError) -> [UInt8]? {
    let size = database.pageByteCount
    let first = try database.file.bytes(at: Int(ref.page) * size, byteCount: size)
    guard let header = PageHeader(ifValid: first.rawSpan), header.flags == .branch else {
      return nil
    }
    let pageCount = checkBranchHeader(header, ref, bucket)
    reachOverflow(ref.page, pageCount)
    readByteCount += Int(pageCount) * size
    guard pageCount > 1 else { return first }
    return try database.file.bytes(
      at: Int(ref.page) * size,
      byteCount: Int(pageCount) * size
    )
  }

  /// Adds the children of a branch page to the pending pages.
  ///
  /// Reports B6 if its separators are not in order.
  private mutating func expand(
    _ page: RawSpan,
    _ node: BranchScan.Node,
    _ scan: inout BranchScan,
    _ bucket: String
  ) {
    let branch = scan.branches.count - 1
    var children: [BranchScan.Node] = []
    do throws(BoltError) {
      let count = try BranchPage.count(in: page)
      checkCount(count, in: page, node.ref, bucket)
      var previous = 0..<0
      for item in 0..<count {
        let element = try BranchPage.element(item, in: page)
        guard element.key.lowerBound >= previous.upperBound else {
          throw .keyPosition(
            at: ElementTable.elementByteCount * (item + 1),
            expected: previous.upperBound..<page.byteCount,
            found: element.key.lowerBound
          )
        }
        let key = page.extracting(element.key)
        checkSeparator(
          key,
          page.extracting(previous),
          item: item,
          node.ref,
          scan.separators,
          bucket
        )
        previous = element.key
        let lower = scan.separators.add(key)
        if let last = children.indices.last, children[last].ref.upper == node.ref.upper {
          children[last].ref.upper = lower
        }
        let isCycle = isAncestor(element.child.rawValue, of: branch, scan)
        guard
          admit(
            element.child.rawValue,
            from: node.ref.page,
            item: item,
            bucket: bucket,
            isCycle: isCycle
          )
        else { continue }
        let ref = LeafRef(page: element.child.rawValue, lower: lower, upper: node.ref.upper)
        children.append(BranchScan.Node(ref: ref, parent: branch, depth: node.depth + 1))
      }
      if count > 0, !scan.separators.isBelow(page.extracting(previous), node.ref.upper) {
        add(
          .keyBounds,
          page: node.ref.page,
          item: count - 1,
          bucket: bucket,
          observed: keyText(page.extracting(previous)),
          expected: "below \(scan.separators.text(node.ref.upper)), the next page's separator"
        )
      }
    } catch {
      add(
        .pageLayout,
        page: node.ref.page,
        bucket: bucket,
        observed: "\(error.field): \(error.observed)",
        expected: error.expected
      )
    }
    scan.pending += children.reversed()
  }
}

/// Result of reading the branch pages of a tree: its leaves in order, and the keys between them.
struct BranchScan {
  /// A page that was not read yet.
  struct Node {
    var ref: LeafRef
    /// Position of the parent in `branches`; -1 for the root.
    var parent: Int
    /// Number of levels above it.
    var depth: Int
  }

  var leaves: [LeafRef] = []
  var separators = SeparatorTable()
  /// Branch pages, each with the position of its parent, to find cycles.
  var branches: [(page: UInt64, parent: Int)] = []
  /// Pages that were not read yet; the next one in tree order is the last element.
  var pending: [Node] = []
}
