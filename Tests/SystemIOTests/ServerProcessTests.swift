import TestRunning
import Testing

@testable import SystemIO

@Suite(.deadline)
struct ServerProcessTests {
  @Test func `a message is logged 100 times in a second, and then every 100th time`() {
    let sampler = LogSampler()
    #expect((0..<1_000).count { _ in sampler.admits("flood", in: 1) } == 109)
    #expect(sampler.admits("other", in: 1) && !sampler.admits("flood", in: 1))
    #expect(sampler.admits("flood", in: 2))
  }

  @Test func `processor quotas are found in both kinds of control group, and in their parents`() {
    let files = [
      "/proc/self/cgroup": "2:cpu:/old\n0::/pod/container\n",
      "/sys/fs/cgroup/pod/cpu.max": "50000 100000\n",
      "/sys/fs/cgroup/pod/container/cpu.max": "max 100000\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "-1\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
      "/sys/fs/cgroup/cpu/old/cpu.cfs_quota_us": "300000\n",
      "/sys/fs/cgroup/cpu/old/cpu.cfs_period_us": "100000\n",
    ]
    #expect(ThisProcess.processorQuotas { files[$0] } == [3, 0.5])
    #expect(ThisProcess.processorQuotas { _ in nil } == [])
  }
}
