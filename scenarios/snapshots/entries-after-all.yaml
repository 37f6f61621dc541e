# Only the leader has compacted its log when a new member joins, so it sends a snapshot, whose bytes
# become the new member's state on disk as they arrive. It crashes meanwhile. The next leader still
# has all entries, and sends them from the first one on.
name: entries after all
story: A new member has received half of a snapshot when the leader changes. Instead it gets all entries, and begins with an empty state again.
cluster:
  voters: 3
  state: disk
  snapshot: { everyEntries: 10000, keep: 0 }
  raft: { snapshotChunkBytes: 32, maxInflightMessages: 1 }
network: { latency: 10ms }
workload: { kind: kv, clients: 5, rate: 60, keys: 30, valueBytes: 64, for: 8s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, snapshot: n1 }
  - { at: 2500ms, add: n4 }
  - { at: 3500ms, crash: n1, restart: 1s }
