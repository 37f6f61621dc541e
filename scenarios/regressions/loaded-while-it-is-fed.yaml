# A new member takes long to load a snapshot, and meanwhile only reports which entries it has. The
# leader offers entries from before the snapshot, which the member has compacted. The leader must
# understand the answer, instead of resending the same entries with every round trip.
name: loaded while it is fed
story: A member that may not acknowledge is offered entries that its snapshot contains. The leader accepts its answer and continues.
seeds: [6]
cluster: { voters: 3, raft: { maxAppendEntries: 10 }, snapshot: { everyEntries: 200, keep: 100 } }
network: { latency: 2ms }
disk: { read: 20ms }
workload: { kind: kv, clients: 8, rate: 100, mix: { put: 1, get: 0 }, for: 10s }
faults:
  - { at: 3s, add: n4, role: learner }
  - { at: 3001ms, disk-slow: n4, factor: 50, for: 3s }
  - {
      at: 3001ms,
      partition: { groups: [[n4], [n1, n2, n3]], types: [InstallSnapshotReply] },
      for: 2s,
    }
