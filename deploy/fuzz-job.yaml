# A campaign on many machines: an Indexed Job, each index one shard of the seeds, no broker. Afterwards, over the volume:
#   seedraft corpus merge /results/*.ndjson --seeds 160000
# First: a claim named seedraft-results. All pods write to it, each a file of its own: ReadWriteMany, unless one node runs them all.
apiVersion: batch/v1
kind: Job
metadata:
  name: seedraft-fuzz
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 8
  # A pod that was evicted begins again; what it had written already is counted once.
  backoffLimitPerIndex: 2
  # The other shards go on, whatever one of them finds.
  maxFailedIndexes: 16
  podFailurePolicy:
    rules:
      # The same seeds give the same runs: findings and mistakes in the arguments are not tried again.
      - action: FailIndex
        onExitCodes:
          containerName: fuzz
          operator: In
          values: [10, 11, 12, 13, 14, 15, 64]
  template:
    spec:
      restartPolicy: Never
      # The image's user. Volumes belong to root at first; fsGroup gives him this one. Some kinds ignore it (NFS): then the share itself must let him write.
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: fuzz
          # Made by deploy/Dockerfile. With a tag, Kubernetes takes an image that the node has already.
          image: seedraft:0.3.0
          command: [sh, -c]
          args:
            - >-
              exec node packages/seedraft/bin/seedraft.js fuzz swarm
              --seeds 160000
              --shard "$((JOB_COMPLETION_INDEX + 1))/16"
              --results "/results/$JOB_COMPLETION_INDEX.ndjson"
              --junit "/results/$JOB_COMPLETION_INDEX.xml"
              --out "/results/runs"
          resources:
            requests: { cpu: "4", memory: 4Gi }
          volumeMounts:
            - name: results
              mountPath: /results
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: seedraft-results
