# Each restart discards a partial snapshot, so the leader rightly begins again. S25.resend must
# count the repetitions for each boot of the follower.
name: snapshot across quick restarts
story: A follower restarts again and again while it receives a snapshot.
seeds: [2, 3]
cluster:
  voters: 3
  raft: { snapshotChunkBytes: 256, maxInflightMessages: 2, heartbeatInterval: 5 }
  snapshot: { keep: 0 }
workload: { keys: 30, valueBytes: 200, mix: { put: 1 }, rate: 60, for: 2s }
liveness: false
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 200ms, crash: n3, restart: 1s }
  - { at: 1s, snapshot: n1 }
  - { at: 1s, client-storm: { rate: 0 }, for: 1s }
  - { at: 1210ms, reboots: { target: n3, times: 30 } }
