# A lease relies on followers refusing other candidates for an election timeout after they heard
# from the leader. A report that the leader's process has ended may be false, so it must not release
# them. Otherwise they would elect a new leader while the old one, still reachable by clients, keeps
# serving reads.
name: lease and false alarms
story: The leader is cut off and reported down, while clients keep reading under its lease. No read may be stale.
cluster:
  {
    voters: 3,
    raft:
      { leaseReads: true, preVote: true, electionTimeout: [1000, 2000], heartbeatInterval: 100ms },
  }
workload:
  {
    kind: register,
    clients: 8,
    rate: 300,
    mix: { get: 4, put: 6 },
    reads: { lease: 1 },
    readers: 50%,
    timeout: 150ms,
    for: 14s,
  }
faults:
  - { at: 2s, partition: { around: leader }, for: 1500ms }
  - { at: 2005ms, peer-down: leader, alarm: wrong, to: all, within: 5ms }
  - { at: 6s, partition: { around: leader }, for: 1500ms }
  - { at: 6005ms, peer-down: leader, alarm: wrong, to: all, within: 5ms }
  - { at: 10s, partition: { around: leader }, for: 1500ms }
  - { at: 10005ms, peer-down: leader, alarm: wrong, to: all, within: 5ms }
