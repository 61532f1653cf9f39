internal import ClientEngine
internal import ClientTransport
internal import Networking
internal import Synchronization
internal import SystemIO

/// Runs a `ClientCore` on a thread of its own, as long as anything refers to this object.
final class ClientThread: Sendable {
  typealias Job = @Sendable (Worker) -> Void

  /// The state that only the client's thread uses.
  final class Worker {
    let core: ClientCore
    /// Open calls, watches and other work by ID, each with a closure that ends its feed.
    var running: [Int: (work: any Cancellable, abort: () -> Void)] = [:]
    fileprivate let loop: EventLoop
    private let network: SocketNetwork

    fileprivate init(_ configuration: ClientConfiguration) throws(NetworkError) {
      let sockets = configuration.socketOptions
      for endpoint in configuration.endpoints { _ = try sockets.address(of: endpoint) }
      loop = try EventLoop()
      network = try SocketNetwork(loop, sockets)
      core = ClientCore(configuration.endpoints, on: network, configuration.clientOptions)
    }

    /// Ends all work, and gives the servers a second for the revocations that are under way.
    fileprivate func close(_ done: @escaping () -> Void) {
      // First, so that no lock is passed on while its holder may still be at work.
      core.close()
      for (work, abort) in running.values {
        work.cancel()
        abort()
      }
      running = [:]
      stop(by: loop.now + 1_000, done)
    }

    private func stop(by deadline: Int64, _ done: @escaping () -> Void) {
      if network.hasConnections, loop.now < deadline {
        loop.after(milliseconds: 2) { self.stop(by: deadline, done) }
      } else {
        network.close()
        loop.stop()
        done()
      }
    }
  }

  /// Nil once the client is closed.
  private let mailbox: Mutex<Mailbox<Job>?>
  private let lastNumber = Atomic(0)

  init(_ configuration: ClientConfiguration) async throws {
    let opened: Mailbox<Job> = try await withCheckedThrowingContinuation { started in
      let thread = SystemThread {
        do throws(NetworkError) {
          let worker = try Worker(configuration)
          started.resume(returning: worker.loop.mailbox { (job: Job) in job(worker) })
          worker.loop.run()
          worker.loop.dropWork()
        } catch {
          started.resume(throwing: EtcdError(.invalidArgument, "\(error)"))
        }
      }
      if let thread { return thread.detach() }
      started.resume(throwing: EtcdError(.resourceExhausted, "cannot start a thread"))
    }
    mailbox = Mutex(opened)
  }

  deinit { mailbox.withLock { $0?.send { $0.close {} } } }

  /// Returns a number that no other work has.
  func takeNumber() -> Int { lastNumber.add(1, ordering: .relaxed).newValue }

  /// Runs a job after those sent before; returns false if the client is closed.
  @discardableResult
  func send(_ job: @escaping Job) -> Bool { mailbox.withLock { $0?.send(job) != nil } }

  func close() async {
    guard let last = mailbox.withLock({ $0.take() }) else { return }
    await withCheckedContinuation { closed in last.send { $0.close { closed.resume() } } }
  }
}
