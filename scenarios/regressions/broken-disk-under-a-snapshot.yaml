# A follower returns from a long partition and is sent a snapshot, and its disk fails on the first
# chunk. A failed store is unusable until the next start. If the follower kept running, it would
# refuse every further chunk and never catch up (L2).
name: broken disk under a snapshot
story: A follower's disk fails while it receives a snapshot. It must stop, so that it can restart with a working disk.
seeds: [6]
cluster: { voters: 3, raft: { snapshotChunkBytes: 64 }, snapshot: { everyEntries: 5, keep: 0 } }
workload: { kind: kv, clients: 4, rate: 40, for: 12s }
faults:
  - { at: 2s, partition: { around: n3 }, for: 4s }
  - { at: 5900ms, disk-error: n3, operation: write, restart: 500ms }
