# Alerts for the metrics of `assay verify -w prometheus`. Name this file in `rule_files`.
groups:
  - name: assay
    rules:
      - alert: EtcdDataDamaged
        expr: assay_verify_findings{severity="error"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.path }} on {{ $labels.instance }} is damaged"
          description: "Run `assay verify` there. It says what is wrong, and what to do."
      - alert: EtcdDataLimitExceeded
        expr: assay_verify_limit_exceeded > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.path }} on {{ $labels.instance }} exceeds the limit {{ $labels.limit }}"
          description: "The journal of assay-verify@*.service has the numbers."
      - alert: EtcdDataCheckFailed
        # The last two lines leave out what the alerts above report.
        expr: >-
          assay_verify_exit_status == 8
          or assay_verify_exit_status == 4
          unless ignoring (path, severity) assay_verify_findings{severity="error"} > 0
          unless ignoring (path, limit) assay_verify_limit_exceeded > 0
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} on {{ $labels.instance }} ended with {{ $value }}"
          description: "The data could not be read, or members differ. The journal of assay-verify@*.service says why."
      - alert: EtcdDataNotChecked
        expr: time() - assay_verify_last_run_timestamp_seconds > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} on {{ $labels.instance }} has not run for 26 hours"
          description: "See `systemctl list-timers 'assay-verify@*'` there."
