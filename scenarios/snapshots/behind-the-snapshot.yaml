# A follower is away so long that the entries it needs are compacted. It must get a snapshot, in
# chunks, while writes continue.
name: behind the snapshot
story: A follower returns after its next entries were compacted. It gets a snapshot, and then the rest of the log.
cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 2 }, raft: { snapshotChunkBytes: 128 } }
workload: { kind: kv, clients: 5, rate: 80, keys: 20, valueBytes: 64, for: 18s }
faults:
  - { at: 2s, partition: { around: follower }, for: 3s }
  - { at: 8s, crash: follower, restart: 3s }
  - { at: 13s, partition: { around: follower }, for: 2s }
