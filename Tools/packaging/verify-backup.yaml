# Verifies the newest backup each night. The backups are in /var/backups/etcd, on the node that
# `nodeName` names.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: verify-etcd-backup
  namespace: kube-system
spec:
  schedule: "30 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0  # a second try would find the same
      template:
        spec:
          restartPolicy: Never
          nodeName: control-plane-1
          automountServiceAccountToken: false
          containers:
            - name: assay
              image: registry.example/assay:0.4.0
              # --redact keeps the names of keys out of the pod's log.
              command: [assay, verify, --redact, --max-age, 26h, /backups]
              resources:
                requests: {memory: 256Mi}
              volumeMounts:
                - {name: backups, mountPath: /backups, readOnly: true}
          volumes:
            - name: backups
              hostPath: {path: /var/backups/etcd, type: Directory}
