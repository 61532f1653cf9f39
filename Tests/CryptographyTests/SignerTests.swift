import Cryptography
import Foundation
import Networking
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline)
struct SignerTests {
  private let text = Array("header.claims".utf8)

  private func file(_ path: String) throws -> (path: String, bytes: [UInt8]) {
    (path, [UInt8](try Data(contentsOf: URL(fileURLWithPath: path))))
  }

  @Test
  func `a signature belongs to its text and its key alone`() throws {
    let scratch = try Scratch()
    func signer(_ folder: String) throws -> KeySigner {
      let path = scratch.path(folder)
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
      let made = try SelfSignedCertificate(in: path, hosts: ["localhost"], years: 1)
      return try KeySigner(
        method: "ES512",
        publicKey: file(made.certificateFile),
        privateKey: file(made.keyFile)
      )
    }
    let (own, other) = (try signer("own"), try signer("other"))
    for _ in 0..<40 {
      let signature = try #require(own.signature(of: text))
      #expect(own.matches(signature, text))
      #expect(!own.matches(signature, text + [0]))
      #expect(!own.matches(signature.dropLast(), text))
      #expect(!other.matches(signature, text))
    }
  }

  @Test func `a private key is enough, and a public key must be its own`() throws {
    let (one, other) = (try Scratch(), try Scratch())
    let made = try [one, other].map {
      try SelfSignedCertificate(in: $0.path, hosts: ["a"], years: 1)
    }
    let signer = try KeySigner(method: "ES512", publicKey: nil, privateKey: file(made[0].keyFile))
    #expect(signer.matches(try #require(signer.signature(of: text)), text))
    #expect(throws: CryptographyError.keyMismatch) {
      try KeySigner(
        method: "ES512",
        publicKey: file(made[1].certificateFile),
        privateKey: file(made[0].keyFile)
      )
    }
  }

  @Test(arguments: ["HS256", "HS384", "HS512"])
  func `members with the same secret accept each other's tokens`(method: String) throws {
    let one = try KeySigner(method: method, publicKey: nil, privateKey: ("a", Array("one".utf8)))
    let same = try KeySigner(method: method, publicKey: nil, privateKey: ("b", Array("one".utf8)))
    let other = try KeySigner(method: method, publicKey: nil, privateKey: ("c", Array("two".utf8)))
    let signature = try #require(one.signature(of: text))
    #expect(same.matches(signature, text))
    #expect(!other.matches(signature, text))
  }

  @Test
  func `a method or a key that does not exist is named`() {
    #expect(throws: CryptographyError.unknownMethod("RS255")) {
      try KeySigner(method: "RS255", publicKey: nil, privateKey: nil)
    }
    #expect(throws: CryptographyError.invalidKey(path: "p")) {
      try KeySigner(method: "RS256", publicKey: ("p", [1, 2, 3]), privateKey: nil)
    }
  }
}

@Suite(.deadline)
struct BcryptHasherTests {
  private let password = Array("geheim".utf8)

  @Test
  func `a hash belongs to its password, and no two are equal`() throws {
    let hasher = try BcryptHasher(cost: 4)
    let hash = try #require(hasher.hash(of: password))
    #expect(String(decoding: hash, as: UTF8.self).hasPrefix("$2a$04$"))
    #expect(hasher.matches(hash, password: password))
    #expect(!hasher.matches(hash, password: password + [65]))
    #expect(!hasher.matches(hash.dropLast(), password: password))
    #expect(hasher.hash(of: password) != hash)
  }

  @Test
  func `none of many wrong passwords is taken for the right one`() throws {
    let hasher = try BcryptHasher(cost: 4)
    let hash = try #require(hasher.hash(of: password))
    let wrong = (0..<1000).filter { hasher.matches(hash, password: Array("\($0)".utf8)) }
    #expect(wrong == [])
  }

  @Test
  func `a password that bcrypt would cut is refused`() throws {
    let hasher = try BcryptHasher(cost: 4)
    #expect(hasher.hash(of: [UInt8](repeating: 65, count: 73)) == nil)
    #expect(hasher.hash(of: [UInt8](repeating: 65, count: 72)) != nil)
  }
}
