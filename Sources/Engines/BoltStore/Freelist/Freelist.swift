package import BoltFormat

/// Pages that no tree uses: free pages, and pending pages that older readers may still see.
///
/// A page that a write transaction frees becomes *pending*, since readers of earlier states still
/// use it. It becomes *free* when no such reader is left, and only then can be allocated again. On
/// disk both kinds are in one list: no reader survives the process, so all of them are free at the
/// next open.
///
/// For each page the freelist remembers which transaction allocated it, until the page is freed.
/// Only readers between the allocating and the freeing transaction can see it. The allocator is
/// unknown for pages taken at the high-water mark or before the database was opened; these count as
/// allocated before all readers.
///
/// Both policies store free pages as runs. With hundreds of thousands of free pages, an allocation
/// takes about a microsecond.
///
/// - Invariant: No page is both free and pending, pending by two transactions, or free and recorded
///   as allocated.
///
/// > Source: formats.md §5.4, §5.8, §5.12; bbolt `internal/freelist/shared.go`, `array.go` and
/// > `hashmap.go`.
package struct Freelist: Sendable {
  /// Pages that a transaction freed in one call.
  struct PendingRun: Equatable, Sendable {
    var run: PageRun
    /// The transaction that allocated the pages; zero if unknown.
    var allocator: UInt64
  }

  /// Pages that one transaction freed and that are not released yet.
  struct Pending: Equatable, Sendable {
    var transaction: UInt64
    var runs: [PendingRun] = []
    /// Start of the last range that these runs were compared with.
    ///
    /// A later range with the same start cannot release more of them: no runs are added after the
    /// transaction ended, and whether a run was allocated after the start does not change.
    var rangeStart: UInt64?
  }

  /// How an allocation chooses a run.
  package let policy: FreelistPolicy

  /// Free pages.
  var free: PageRunSet
  /// Pending pages by freeing transaction, ascending.
  var pending: [Pending] = []
  /// All pages in ``pending``.
  var pendingPages = PageRunSet()
  /// The transaction that allocated a run from this freelist, by the run's first page.
  var allocators: [PageID: UInt64] = [:]
  /// Runs that the newest allocating transaction took from the free pages, for its rollback.
  var taken: (transaction: UInt64, runs: [PageRun]) = (0, [])

  /// Creates an empty freelist.
  ///
  /// - Parameter policy: How an allocation chooses a run.
  package init(policy: FreelistPolicy) {
    self.policy = policy
    free = PageRunSet(findsBestFit: policy == .map)
  }
}

extension Freelist {
  // MARK: - Contents

  /// Number of free pages.
  package var freeCount: Int { free.count }

  /// Number of pending pages.
  package var pendingCount: Int { pendingPages.count }

  /// Whether a page is free or pending.
  ///
  /// - Complexity: O(log *n*)
  package func contains(_ page: PageID) -> Bool {
    free.run(holding: page) != nil || pendingPages.run(holding: page) != nil
  }

  /// All free and pending pages, ascending, as they are stored.
  ///
  /// - Complexity: O(*n*)
  package var allIDs: [PageID] {
    var ids: [PageID] = []
    ids.reserveCapacity(freeCount + pendingCount)
    var waiting = pendingPages.runs.all.makeIterator()
    var next = waiting.next()
    for run in free.runs.all {
      while let earlier = next, earlier.first < run.first {
        ids.append(pagesOf: earlier)
        next = waiting.next()
      }
      ids.append(pagesOf: run)
    }
    while let rest = next {
      ids.append(pagesOf: rest)
      next = waiting.next()
    }
    return ids
  }

  // MARK: - Reading from disk

  /// Replaces the contents by a freelist that was stored or found by a scan.
  ///
  /// - Parameter ids: Free page ids from the file. The caller checks that they are below the
  ///   high-water mark.
  /// - Throws: ``FreelistError/reserved(_:)``, ``FreelistError/alreadyFree(_:)`` for a page listed
  ///   twice, or ``FreelistError/outOfOrder(_:after:)``. The freelist is then unchanged.
  /// - Complexity: O(*n*)
  package mutating func load(_ ids: [PageID]) throws(FreelistError) {
    var loaded = PageRunSet(findsBestFit: policy == .map)
    var open: PageRun?
    for id in ids {
      guard id > 1, id != .absent else { throw .reserved(id) }
      guard var run = open else {
        open = PageRun(first: id, last: id)
        continue
      }
      guard id != run.last else { throw .alreadyFree(id) }
      guard id > run.last else { throw .outOfOrder(id, after: run.last) }
      if id == run.next {
        run.last = id
        open = run
      } else {
        loaded.append(run)
        open = PageRun(first: id, last: id)
      }
    }
    if let open { loaded.append(open) }
    free = loaded
    pending = []
    pendingPages = PageRunSet()
    allocators = [:]
    taken = (0, [])
  }

  // MARK: - Allocating and freeing

  /// Allocates a run of free pages.
  ///
  /// - Parameters:
  ///   - count: Number of pages.
  ///   - transaction: Id of the write transaction that allocates.
  /// - Returns: The first page; nil if no run is long enough, so that the file must grow.
  /// - Complexity: O(log *n*) with the map policy; with the array policy also O(*n* / 256) for *n*
  ///   runs.
  package mutating func allocate(_ count: Int, for transaction: UInt64) -> PageID? {
    precondition(count > 0, "allocation of \(count) pages")
    let count = UInt64(count)
    let found =
      switch policy {
      case .array: free.firstFit(count)
      case .map: free.bestFit(count)
      }
    guard let found else { return nil }
    let run = found.prefix(count)
    free.remove(run)
    allocators[run.first] = transaction
    if taken.transaction != transaction { taken = (transaction, []) }
    taken.runs.append(run)
    return run.first
  }

  /// Marks a page and its overflow pages as pending.
  ///
  /// - Parameters:
  ///   - page: The first page.
  ///   - overflow: Number of pages that follow.
  ///   - transaction: Id of the write transaction that frees them.
  /// - Throws: ``FreelistError``; the freelist is then unchanged.
  /// - Complexity: O(log *n*)
  package mutating func free(
    _ page: PageID,
    overflow: UInt32,
    by transaction: UInt64
  ) throws(FreelistError) {
    guard page > 1 else { throw .reserved(page) }
    guard let last = page.advanced(by: UInt64(overflow)), last != .absent else {
      throw .pastLastPage(page, overflow: overflow)
    }
    let run = PageRun(first: page, last: last)
    let allocator = allocators[page]
    guard allocator != transaction else {
      throw .allocatedBySame(page, transaction: transaction)
    }
    if let twice = free.firstCommonPage(with: run) {
      throw .alreadyFree(min(twice, pendingPages.firstCommonPage(with: run) ?? twice))
    }
    if let twice = pendingPages.insertIfDisjoint(run) {
      throw .alreadyFree(twice)
    }
    if allocator != nil { allocators[page] = nil }
    let index = indexOfPending(transaction)
    if index == pending.count || pending[index].transaction != transaction {
      pending.insert(Pending(transaction: transaction), at: index)
    }
    pending[index].runs.append(PendingRun(run: run, allocator: allocator ?? 0))
  }

  /// Returns the index of a transaction in `pending`, or where to insert it.
  private func indexOfPending(_ transaction: UInt64) -> Int {
    var index = pending.count
    while index > 0, pending[index - 1].transaction >= transaction { index -= 1 }
    return index
  }

  /// Undoes all frees and allocations of a write transaction.
  ///
  /// Pages that were released when it began stay free. Pages that it took at the high-water mark
  /// are unused again, since the mark is reset.
  ///
  /// - Precondition: No later transaction has allocated pages.
  /// - Complexity: O(*k* log *n*) for *k* calls of the transaction
  package mutating func rollback(_ transaction: UInt64) {
    let index = indexOfPending(transaction)
    if index < pending.count, pending[index].transaction == transaction {
      for freed in pending.remove(at: index).runs {
        pendingPages.remove(freed.run)
        if freed.allocator != 0 { allocators[freed.run.first] = freed.allocator }
      }
    }
    guard taken.transaction == transaction else { return }
    for run in taken.runs {
      allocators[run.first] = nil
      free.insert(run)
    }
    taken.runs = []
  }
}

extension [PageID] {
  fileprivate mutating func append(pagesOf run: PageRun) {
    for number in run.first.rawValue...run.last.rawValue { append(PageID(number)) }
  }
}

extension Freelist {
  /// Traps unless every page has one state and all redundant counts agree.
  ///
  /// - Complexity: O(*n* log *n*)
  package func checkInvariants() {
    free.checkInvariants()
    pendingPages.checkInvariants()
    var pendingCount: UInt64 = 0
    var previous: UInt64?
    for freed in pending {
      let transaction = freed.transaction
      precondition(!freed.runs.isEmpty, "transaction \(transaction) has nothing pending")
      if let previous {
        precondition(previous < transaction, "transaction \(transaction) after \(previous)")
      }
      previous = transaction
      for freed in freed.runs {
        let holder = pendingPages.run(holding: freed.run.first)
        precondition(
          holder?.contains(freed.run.last) == true,
          "pages from \(freed.run.first) are pending by \(transaction) and not known as pending"
        )
        precondition(
          freed.allocator < transaction,
          "page \(freed.run.first) allocated by \(freed.allocator), freed by \(transaction)"
        )
        pendingCount += freed.run.count
      }
    }
    precondition(
      pendingCount == UInt64(pendingPages.count),
      "\(pendingCount) pages pending by transaction, \(pendingPages.count) in all"
    )
    for run in pendingPages.runs.all {
      if let page = free.firstCommonPage(with: run) {
        preconditionFailure("page \(page) is both free and pending")
      }
    }
    for run in taken.runs where allocators[run.first] == taken.transaction {
      if let page = free.firstCommonPage(with: run) {
        preconditionFailure("page \(page) is both free and allocated by \(taken.transaction)")
      }
    }
  }
}

/// The stored form of the freelist.
extension Freelist {
  /// Returns the number of pages needed to store the freelist.
  ///
  /// Allocating these pages shortens the list, which may then need fewer; like upstream, the last
  /// page then stays empty.
  package func pageCount(pageByteCount: Int) -> Int {
    FreelistPage.pageCount(idCount: freeCount + pendingCount, pageByteCount: pageByteCount)
  }

  /// Encodes the used part of the pages that store the freelist.
  ///
  /// - Parameters:
  ///   - id: Id of the first page.
  ///   - overflow: Number of pages that follow.
  /// - Returns: The bytes up to the end of the last id, without padding.
  /// - Complexity: O(*n*)
  package func encoded(id: PageID, overflow: UInt32) -> [UInt8] {
    FreelistPage.encoded(allIDs, id: id, overflow: overflow)
  }
}

/// How an allocation chooses among the free runs.
///
/// > Source: formats.md §5.12; bbolt `db.go`, `FreelistArrayType` and `FreelistMapType`.
package enum FreelistPolicy: String, CaseIterable, Sendable {
  /// The lowest run that is long enough; bbolt's default.
  case array
  /// A run of exactly the right length, else the shortest longer one; etcd's default.
  ///
  /// > Deviation: The lowest of several equal runs is taken. Upstream takes whichever its hash map
  /// > returns first, so its page ids vary.
  case map
}

/// Why a page cannot be freed or listed as free.
package enum FreelistError: Error, Equatable, Sendable {
  /// The page is one of the two meta pages, or its id is not valid.
  case reserved(PageID)
  /// The page's overflow ends past the largest page id.
  case pastLastPage(PageID, overflow: UInt32)
  /// The page is already free or pending.
  case alreadyFree(PageID)
  /// The page ids of a freelist read from disk are not in ascending order.
  case outOfOrder(PageID, after: PageID)
  /// A transaction frees a page that it allocated itself.
  case allocatedBySame(PageID, transaction: UInt64)

  /// The error as one line of text.
  package var message: String {
    switch self {
    case .reserved(let page): "page \(page) cannot be free"
    case .pastLastPage(let page, let overflow):
      "page \(page) with overflow \(overflow) ends past the largest page id"
    // This is upstream's text, which people search for.
    case .alreadyFree(let page): "page \(page) already freed"
    case .outOfOrder(let page, let previous): "page \(page) is listed after page \(previous)"
    case .allocatedBySame(let page, let transaction):
      "page \(page) was allocated by transaction \(transaction), which frees it"
    }
  }
}
