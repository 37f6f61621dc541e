# A member appends entries while it still loads the snapshot before them. Its estimate of cluster
# time must not fall back to the time of that snapshot (S24).
name: leader while loading a snapshot
story: An operator makes a member campaign that is still loading a snapshot. Keys must not expire late.
seeds: [71]
cluster:
  voters: 3
  state: disk
  raft: { snapshotChunkBytes: 128, preVote: false, checkQuorum: false, maxInflightMessages: 16 }
  snapshot: { everyEntries: 1000, keep: 0, storedBytes: 0 }
disk: { read: 100ms }
workload: { clients: 4, rate: 10, mix: { put: 1 }, for: 5s }
liveness: false
faults:
  - { at: 0s, campaign: n1 }
  - { at: 200ms, partition: { shape: isolate, target: n3 }, for: 1800ms }
  - { at: 1200ms, snapshot: n1 }
  - { at: 2300ms, campaign: n3 }
  - { at: 2500ms, campaign: n3 }
  - { at: 2700ms, campaign: n3 }
  - { at: 2900ms, campaign: n3 }
  - { at: 3100ms, campaign: n3 }
