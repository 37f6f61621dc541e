# A follower restarts while the archive lacks entries that its snapshot covers. It compacts them
# before it has loaded that snapshot. When the leader crashes, it must still upload them (S34).
name: archive and compaction at a start
story: A follower restarts with entries that are not archived yet, and loads its snapshot slowly. No entry is missing.
seeds: [3]
cluster:
  voters: 3
  raft: { maxLogBytes: 2048, maxEntryBytes: 256 }
  snapshot: { everyEntries: 10, keep: 8, storedBytes: 1000000 }
disk: { read: 500ms }
archive:
  interval: 5s
  backupEvery: 60s
  retention: 60s
  latency: 100ms
  failures: 0%
  downtime: 0%
  expireAfter: 0s
workload: { clients: 4, rate: 80, mix: { put: 1 }, for: 4s }
drill: false
faults:
  - { at: 1500ms, crash: follower, restart: 10ms }
  - { at: 2700ms, crash: leader, restart: 2s }
