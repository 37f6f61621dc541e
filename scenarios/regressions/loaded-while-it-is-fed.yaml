# A newcomer installs a snapshot and takes long to load it. Until then it acknowledges nothing, and
# only says which entries it has. The leader keeps some entries from before the snapshot, offered
# the first of them, and did not understand the answer, which was about an entry that the newcomer
# has compacted: it sent the same entries again with every round trip. A member under repair got no
# others at all.
name: loaded while it is fed
story: A member that may not acknowledge is offered entries that its snapshot contains. The leader takes its word for them and goes on.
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
