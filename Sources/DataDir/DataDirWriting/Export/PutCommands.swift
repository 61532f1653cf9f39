package import EtcdMessages

/// Writes keys as a shell script that puts them into a running cluster.
///
/// Each command is a transaction of several puts. `etcdctl txn` reads quoted words in Go's syntax, so
/// keys and values can have any bytes, and none of them reaches the shell.
///
/// > Source: `etcdctl/ctlv3/command/txn_command.go` and `util.go`, `argify`, in etcd.
package struct PutCommands {
  /// Highest number of puts in a transaction; a server allows 128 by default.
  private static let putCountMax = 100
  /// Number of bytes after which a transaction ends; a server allows 1.5 MB by default.
  private static let byteCountMax = 500_000

  private let keepsExisting: Bool
  private var puts: [UInt8] = []
  private var putCount = 0
  private var byteCount = 0

  /// Begins a script.
  ///
  /// - Parameter keepsExisting: Whether a key is put only if it does not exist when the script runs,
  ///   and then with its lease.
  package init(keepsExisting: Bool = false) { self.keepsExisting = keepsExisting }

  /// The first lines of the script.
  package var head: [UInt8] { Array((keepsExisting ? Self.creatingHead : Self.plainHead).utf8) }

  private static let plainHead = """
    #!/bin/sh
    # Puts keys into the cluster that ETCDCTL_ENDPOINTS names. Leases are left out.
    set -e
    export ETCDCTL_API=3

    """

  /// Tries many keys in one transaction, and each key alone if that fails.
  private static let creatingHead = #"""
    #!/bin/sh
    # Puts deleted keys back into the cluster that ETCDCTL_ENDPOINTS names.
    # A key that exists is never changed, so the script can run twice.
    export ETCDCTL_API=3
    unset ETCDCTL_WRITE_OUT
    restored=0 kept=0 failed=0

    # Puts lines of KEY LEASE VALUE if none of the keys exists. Prints SUCCESS or FAILURE.
    create() {
      {
        printf '%s\n' "$1" | sed 's/^\([^ ]*\) .*/create(\1) = "0"/'
        echo
        printf '%s\n' "$1" | sed 's/^\([^ ]*\) \([^ ]*\) /put --lease=\2 -- \1 /'
        printf '\n\n'
      } | etcdctl txn 2>&1
    }

    restore() {
      lines=$(cat)
      case $(create "$lines") in *SUCCESS*) restored=$((restored + $1)); return ;; esac
      while IFS= read -r line; do
        answer=$(create "$line")
        case $answer in
          *FAILURE*) kept=$((kept + 1)); printf 'kept, because it exists: %s\n' "${line%% *}" ;;
          *SUCCESS*) restored=$((restored + 1)) ;;
          *'lease not found'*)
            failed=$((failed + 1)); printf 'not restored, its lease has ended: %s\n' "${line%% *}" ;;
          *) printf '%s\nstopped at %s\n' "$answer" "${line%% *}" >&2; exit 1 ;;
        esac
      done <<LINES
    $lines
    LINES
    }


    """#

  /// The last lines of the script.
  package var tail: [UInt8] {
    let sum = #"echo "restored $restored, kept $kept, failed $failed""#
    return keepsExisting ? Array("\(sum)\n[ \"$failed\" = 0 ]\n".utf8) : []
  }

  /// Adds a key.
  ///
  /// - Returns: Text to append to the script; may be empty.
  package mutating func append(_ pair: KeyValue) -> [UInt8] {
    let size = pair.key.count * (keepsExisting ? 2 : 1) + pair.value.count
    let isFull = putCount == Self.putCountMax || byteCount + size > Self.byteCountMax
    let done = isFull ? finish() : []
    if keepsExisting {
      // The script takes the first space for the end of the key.
      let key = quoted(pair.key).flatMap { $0 == UInt8(ascii: " ") ? Array(#"\x20"#.utf8) : [$0] }
      puts += key + Array(" \(String(pair.lease, radix: 16)) ".utf8)
    } else {
      puts += Array("put -- ".utf8) + quoted(pair.key) + [UInt8(ascii: " ")]
    }
    puts += quoted(pair.value) + [UInt8(ascii: "\n")]
    putCount += 1
    byteCount += size
    return done
  }

  /// Ends the last transaction.
  ///
  /// - Returns: Text to append to the script; may be empty.
  package mutating func finish() -> [UInt8] {
    guard putCount > 0 else { return [] }
    defer { self = PutCommands(keepsExisting: keepsExisting) }
    if keepsExisting {
      return Array("restore \(putCount) <<'END'\n".utf8) + puts + Array("END\n".utf8)
    }
    // Conditions, requests if they hold, and requests if not, each ended by an empty line.
    return Array("etcdctl txn <<'END' >/dev/null\n\n".utf8) + puts + Array("\n\nEND\n".utf8)
  }

  /// Returns bytes as a quoted word of Go.
  private func quoted(_ bytes: [UInt8]) -> [UInt8] {
    let digits = Array("0123456789abcdef".utf8)
    var text: [UInt8] = [UInt8(ascii: "\"")]
    text.reserveCapacity(bytes.count + 2)
    for byte in bytes {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"): text += [UInt8(ascii: "\\"), byte]
      case 0x20...0x7e: text.append(byte)
      case _:
        text += [
          UInt8(ascii: "\\"), UInt8(ascii: "x"), digits[Int(byte >> 4)], digits[Int(byte & 15)],
        ]
      }
    }
    text.append(UInt8(ascii: "\""))
    return text
  }
}
