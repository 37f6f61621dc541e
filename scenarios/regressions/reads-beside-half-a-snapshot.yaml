# n2 loads its first snapshot straight into its rows, so it cannot be read until the last chunk has
# come. When its leader is gone, that may never happen, so no stale read may be left waiting.
name: reads beside half a snapshot
story: A member with its state on disk loses its leader amid its first snapshot. It refuses the reads that wait for the rest.
seeds: [1, 2, 3]
cluster:
  {
    voters: 1,
    learners: 1,
    state: disk,
    snapshot: { everyEntries: 10, keep: 0 },
    raft: { snapshotChunkBytes: 32, maxInflightMessages: 1 },
    unbound: false,
  }
network: { latency: 10ms }
workload:
  {
    kind: kv,
    clients: 12,
    callers: 1,
    rate: 100,
    reads: { stale: 1, linearizable: 0, lease: 0 },
    sticky: 50%,
    timeout: 200ms,
    for: 3s,
  }
faults:
  - { at: 0s, partition: { groups: [[n1], [n2]] }, for: 1s }
  - { at: 1200ms, crash: n1, for: 1500ms }
