# A follower is away so long that the log it needs has been compacted. It can only be helped with a
# snapshot, in chunks, while writes go on.
name: behind the snapshot
story: A follower returns when its place in the log is gone. It gets a snapshot, and then the rest.
cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 2 }, raft: { snapshotChunkBytes: 128 } }
workload: { kind: kv, clients: 5, rate: 80, keys: 20, valueBytes: 64, for: 18s }
faults:
  - { at: 2s, partition: { around: follower }, for: 3s }
  - { at: 8s, crash: follower, restart: 3s }
  - { at: 13s, partition: { around: follower }, for: 2s }
