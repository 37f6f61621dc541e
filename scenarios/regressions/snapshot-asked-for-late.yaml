# A member must not count entries that were overwritten since as left over from its last compaction.
# It would ask for the next snapshot too late (S22).
name: snapshot asked for late
story: A member compacts a log with many uncommitted entries, which the next leader overwrites.
seeds: [3]
cluster: { voters: 3, raft: { maxLogBytes: 4096 }, unbound: false, snapshot: { storedBytes: 0 } }
workload:
  { kind: register, clients: 1, rate: 5, valueBytes: 200, mix: { put: 1 }, timeout: 200ms, for: 5s }
disk: { fsync: 1ms }
liveness: false
faults:
  - { at: 400ms, stranded: entries, count: 50, for: 600ms }
