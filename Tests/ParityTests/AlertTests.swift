import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The metrics and the alert rules, under a real Prometheus that scrapes a real node_exporter.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct AlertTests {
  @Test func `of two backups, the alert fires for the damaged one alone`() throws {
    let (scratch, port) = (try Scratch(), Ports.takeTwo())
    let configuration = """
      global: {scrape_interval: 1s, evaluation_interval: 1s}
      rule_files: ["\(Repository.path("Tools/packaging/alerts.yml"))"]
      scrape_configs: [{job_name: node, static_configs: [{targets: ["127.0.0.1:\(port + 1)"]}]}]
      """
    _ = try scratch.write(["prometheus.yml": Array(configuration.utf8)], below: "metrics")
    let script = #"""
      PATH="${ASSAY_PROMETHEUS:?}:$PATH"
      cd "$WORK" && cp "$BACKUP" sound.db && cp "$BACKUP" 'dam"aged.db' || exit
      printf X | dd of='dam"aged.db' bs=1 seek=234660 conv=notrunc status=none
      "$ASSAY" verify -q -w prometheus --output metrics/a.prom --max-age 1h sound.db
      "$ASSAY" verify -q -w prometheus --output metrics/b.prom 'dam"aged.db' >/dev/null
      set -e
      for file in metrics/*.prom; do promtool check metrics <"$file" >&2; done
      promtool check config metrics/prometheus.yml >&2
      prometheus-node-exporter --web.listen-address 127.0.0.1:$((PORT + 1)) \
        --collector.disable-defaults --collector.textfile --collector.textfile.directory metrics &
      exporter=$!
      prometheus --web.listen-address 127.0.0.1:$PORT --config.file metrics/prometheus.yml \
        --storage.tsdb.path data &
      trap "kill -KILL $exporter $!" EXIT
      ask() { promtool query instant http://127.0.0.1:$PORT "$1"; }
      for _ in $(seq 120); do ask 'ALERTS{alertstate="firing"}' | grep -q . && break || sleep 0.5; done
      sleep 1
      ask 'sum by (alertname, path) (ALERTS{alertstate="firing"})'
      ask 'count(assay_verify_exit_status) + sum(node_textfile_scrape_error)'
      """#
    let places = [
      "WORK": scratch.path, "PORT": "\(port)", "ASSAY": Tool.path,
      "BACKUP": Repository.path("Fixtures/etcd-3.5-snapshot.db"),
    ]
    let run = try Tool.run("/bin/sh", ["-c", script], environment: places)
    let expected = #"""
      {alertname="EtcdDataDamaged", path="dam\"aged.db"} => 1
      {} => 2

      """#
    #expect(run.status == 0 && run.output.replacing(/\s@.*/, with: "") == expected, "\(run)")
  }
}
