# Runs `assay simulate --cluster` as an Indexed Job, one shard for each pod. Tools/release makes
# the image.
#
#   kubectl apply -f Tools/shards/job.yaml
#   kubectl logs -l job-name=assay --tail=-1 > shards.jsonl     # when all pods have ended
#   assay simulate merge shards.jsonl
#
# A run prints about 1 KB. Keep a shard below the size at which the kubelet rotates logs, 10 MiB.
apiVersion: batch/v1
kind: Job
metadata:
  name: assay
spec:
  completionMode: Indexed
  completions: 100  # the N of --shard
  parallelism: 20
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      # A law was broken; a second try would break it again.
      - action: FailIndex
        onExitCodes: {operator: In, values: [4]}
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: assay
          image: registry.example/assay
          command: [assay, simulate, --cluster, --seeds, "0..<400000", --shard, "$(JOB_COMPLETION_INDEX)/100"]
          resources:
            requests: {cpu: "4", memory: 2Gi}
