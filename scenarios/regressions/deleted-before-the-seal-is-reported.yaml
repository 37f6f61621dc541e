# The store deletes entries for a new snapshot before the member learns that it is sealed. A leader
# that reads those entries for a follower must not mistake that for a bad disk and abandon its
# stored log (S8).
name: deleted before the seal is reported
story: A leader reads entries for a follower from its disk while its next snapshot is being sealed.
seeds: [1, 3, 4]
cluster:
  {
    voters: 1,
    learners: 4,
    snapshot: { everyEntries: 5, keep: 0, storedBytes: 1000 },
    raft: { maxAppendEntries: 1 },
    unbound: false,
  }
network: { latency: 8ms }
disk: { fsync: 10us, write: { distribution: exponential, minimum: 100us, mean: 20ms }, read: 3ms }
bytes: true
workload: { kind: register, clients: 6, rate: 100, keys: 1, mix: { put: 1 }, for: 2s }
liveness: false
faults:
  - { at: 0s, partition: { around: n1 }, for: 500ms }
