# Runs one command of assay on a copy of the volume of a member of a StatefulSet. Never scale the
# StatefulSet down to free a volume: its scripts may then delete the data. The paths and the user are
# those of Bitnami's chart; take yours from `kubectl get statefulset -o yaml`.
apiVersion: batch/v1
kind: Job
metadata:
  name: verify-etcd-volume
spec:
  backoffLimit: 0  # a second try would find the same
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsUser: 1001, runAsGroup: 1001}
      containers:
        - name: assay
          image: registry.example/assay:0.4.0
          command: [assay, verify, /bitnami/etcd/data]
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: copy-of-data-etcd-0}
