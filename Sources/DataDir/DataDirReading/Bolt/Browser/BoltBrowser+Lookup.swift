package import BoltFormat
internal import ByteCoding
package import Environment

/// A bucket that was found.
package struct BoltBucket: Sendable {
  /// Names from the top-level bucket down; empty for the root bucket.
  package var path: [[UInt8]]
  /// Root page and sequence.
  package var header: BucketHeader
  /// Place of its items; nil if its value is damaged.
  package var tree: BoltTree?

  /// Printable path, names joined by `/`.
  package var pathText: String { path.map { printable($0) }.joined(separator: "/") }
}

extension BoltBrowser {
  /// Deepest nesting of buckets that is read; etcd never nests buckets.
  package static let nestingMax = 64

  /// The bucket whose items are the top-level buckets.
  ///
  /// - Throws: ``BoltBrowserError/noValidMeta(path:reasons:)``.
  package func rootBucket() throws(BoltBrowserError) -> BoltBucket {
    let meta = try requiredMeta()
    let header = BucketHeader(root: meta.root, sequence: meta.sequence)
    return BoltBucket(path: [], header: header, tree: .page(meta.root))
  }

  /// A set with the meta pages, which no bucket may use.
  package func freshPageSet() -> PageSet {
    var pages = PageSet(bound: pageBound)
    _ = pages.insert(0)
    _ = pages.insert(1)
    return pages
  }

  /// Reads the bucket in an item.
  ///
  /// - Parameters:
  ///   - element: An item with the bucket flag.
  ///   - page: The page of the item.
  ///   - position: Position of the item on the page.
  ///   - parent: Path of the bucket that has the item.
  ///   - damage: Receives the damage of its value.
  /// - Returns: The bucket; nil if its value is too short for a header.
  package func bucket(
    _ element: LeafElement,
    on page: BoltPage,
    position: Int,
    in parent: [[UInt8]],
    damage: inout [BoltDamage]
  ) -> BoltBucket? {
    let name = page.bytes.rawSpan.array(element.key)
    let path = parent + [name]
    let pathText = path.map { printable($0) }.joined(separator: "/")
    let value = page.bytes.rawSpan.extracting(element.value)
    do throws(BoltError) {
      var bucket = BoltBucket(path: path, header: try BucketHeader(decoding: value), tree: nil)
      guard bucket.header.isInline else {
        bucket.tree = .page(bucket.header.root)
        return bucket
      }
      do throws(BoltError) {
        let image = value.array(try BucketHeader.inlinePage(in: value))
        let header = try PageHeader(decoding: image.rawSpan)
        bucket.tree = .inline(
          BoltPage(id: page.id, header: header, bytes: image, pageCount: 0, isInline: true)
        )
      } catch {
        damage.append(BoltDamage(error, page: page.id, item: position, bucket: pathText))
      }
      return bucket
    } catch {
      damage.append(BoltDamage(error, page: page.id, item: position, bucket: pathText))
      return nil
    }
  }

  /// Finds a bucket by its path.
  ///
  /// - Parameters:
  ///   - path: Names from the top-level bucket on; empty for the root bucket.
  ///   - damage: Receives the damage found on the way.
  /// - Returns: The bucket.
  /// - Throws: ``BoltBrowserError`` if there is no such bucket, `FileError` if the file cannot be
  ///   read.
  package func findBucket(_ path: [[UInt8]], damage: inout [BoltDamage]) throws -> BoltBucket {
    var bucket = try rootBucket()
    for name in path {
      guard let (page, item, element) = try findItem(name, in: bucket, damage: &damage),
        element.isBucket,
        let next = self.bucket(element, on: page, position: item, in: bucket.path, damage: &damage)
      else {
        let known = try bucketNames(in: bucket)
        let text = path.map { printable($0) }.joined(separator: "/")
        throw BoltBrowserError.noSuchBucket(text, path: self.path, known: known)
      }
      bucket = next
    }
    return bucket
  }

  /// Finds a key of a bucket.
  ///
  /// - Parameters:
  ///   - key: Key bytes.
  ///   - bucket: The bucket to search.
  ///   - damage: Receives the damage found on the way.
  /// - Returns: The item with its page, or nil.
  /// - Throws: `FileError` if the file cannot be read.
  package func findItem(
    _ key: [UInt8],
    in bucket: BoltBucket,
    damage: inout [BoltDamage]
  ) throws(FileError) -> (page: BoltPage, position: Int, element: LeafElement)? {
    var found: (page: BoltPage, position: Int, element: LeafElement)?
    try walk(bucket, from: key) { event in
      if case .damage(let met) = event { damage.append(met) }
      guard case .item(let page, let position, let element) = event else { return true }
      if page.bytes.rawSpan.extracting(element.key).isEqual(to: key.rawSpan) {
        found = (page, position, element)
      }
      return false
    }
    return found
  }

  /// Printable names of the first buckets in a bucket, in key order.
  private func bucketNames(in bucket: BoltBucket) throws(FileError) -> [String] {
    let namesMax = 20
    var names: [String] = []
    try walk(bucket) { event in
      if case .item(let page, _, let element) = event, element.isBucket {
        names.append(printable(page.bytes.rawSpan.extracting(element.key)))
      }
      return names.count < namesMax
    }
    return names
  }
}
