# A lease rests on followers that listen to nobody else for an election timeout after they heard the
# leader. Word that its process is gone may be false (a firewall that answers for it), so under
# leases it must not free them: else they elect another while the old leader, cut off from them but
# not from its clients, goes on reading from its own memory.
name: lease and false alarms
story: The leader is cut off from the others and they are told that it is gone, while clients go on reading under its lease. No read may be stale.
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
