# A campaign on many machines: an Indexed Job in which each index runs one shard of the seeds.
# Afterwards, merge the results on the volume. Only the merge fails for what no shard has tested:
#   seedraft corpus merge /results/*.ndjson
# First create a volume claim named seedraft-results. Each pod writes its own file there, so the
# claim must be ReadWriteMany unless all pods run on one node.
apiVersion: batch/v1
kind: Job
metadata:
  name: seedraft-fuzz
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 8
  # An evicted pod starts again. Results that it had already written are counted once.
  backoffLimitPerIndex: 2
  # The other shards continue, whatever one of them finds.
  maxFailedIndexes: 16
  podFailurePolicy:
    rules:
      # The same seeds give the same runs, so findings and usage errors are not retried.
      - action: FailIndex
        onExitCodes:
          containerName: fuzz
          operator: In
          values: [10, 11, 12, 13, 14, 15, 64]
  template:
    spec:
      restartPolicy: Never
      # The image's user. Volumes belong to root at first, and fsGroup makes this one writable.
      # Some volume types (NFS) ignore fsGroup; the share itself must then allow this user to write.
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      containers:
        - name: fuzz
          # Built from deploy/fuzz.Dockerfile. With a tag, Kubernetes uses a local image.
          image: seedraft-fuzz:0.10.0
          command: [sh, -c]
          args:
            - >-
              exec node packages/seedraft/bin/seedraft.js fuzz swarm
              --seeds 160000
              --workers 4
              --shard "$((JOB_COMPLETION_INDEX + 1))/16"
              --results "/results/$JOB_COMPLETION_INDEX.ndjson"
              --junit "/results/$JOB_COMPLETION_INDEX.xml"
              --out "/results/runs"
          # Change --workers with the CPUs. Without that flag, each core of the host gets a worker.
          resources:
            requests: { cpu: "4", memory: 4Gi }
            limits: { memory: 4Gi }
          volumeMounts:
            - name: results
              mountPath: /results
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: seedraft-results
