# Found by swarm (seed 3189 of its day): L2, the healed core acknowledged nothing, because one of
# its voters could not catch up. A follower comes back from a long partition and is sent a snapshot;
# its disk fails under the first chunk. A store that failed once is done for until the next start,
# but the follower was told only that this snapshot could not be stored: it lived on, refused every
# further chunk, and had nothing else to write that would have stopped it.
name: broken disk under a snapshot
story: The disk of a follower fails while it is sent a snapshot. It must stop, so that it can start again with a disk that works.
cluster: { voters: 3, raft: { snapshotChunkBytes: 64 }, snapshot: { everyEntries: 5, keep: 0 } }
workload: { kind: kv, clients: 4, rate: 40, for: 12s }
faults:
  - { at: 2s, partition: { around: n3 }, for: 4s }
  - { at: 5900ms, disk-error: n3, operation: write, restart: 500ms }
