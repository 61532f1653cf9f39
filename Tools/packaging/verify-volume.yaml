# Runs one command of assay on the volume of a stopped member of a StatefulSet. The claim, the paths
# and the user are those of Bitnami's chart; take yours from `kubectl get statefulset -o yaml`.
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
          image: registry.example/assay:0.3.0
          command: [assay, verify, /bitnami/etcd/data]
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-etcd-0}
