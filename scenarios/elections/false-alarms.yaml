# Followers are notified that the leader's process has ended. Sometimes that is true, and they must
# elect at once. Sometimes a firewall refused the connection while the leader keeps working, which
# may cost at most an election. Under leases such reports are ignored
# (reads/lease-and-false-alarms.yaml).
name: false alarms
story: The leader is reported down, truly or falsely. Nothing acknowledged may be lost, and two leaders must not both commit.
cluster:
  {
    voters: 5,
    raft:
      { preVote: true, checkQuorum: true, electionTimeout: [300, 600], heartbeatInterval: 40ms },
  }
workload: { kind: kv, clients: 6, rate: 120, keys: 4, mix: { get: 4, put: 4, cas: 2 }, for: 14s }
faults:
  - { at: 2s, peer-down: leader, alarm: wrong, to: all }
  - { at: 3s, peer-down: leader, alarm: wrong, to: majority, within: 100ms }
  - { at: 4s, peer-down: leader, alarm: right, to: all, within: 5ms, restart: 800ms }
  - { at: 6s, partition: { into: leader }, for: 1s }
  - { at: 6050ms, peer-down: leader, alarm: wrong, to: all, within: 50ms }
  - { at: 8s, peer-down: leader, alarm: wrong, to: follower }
  - { at: 9s, peer-down: leader, alarm: right, to: follower, restart: 300ms }
  - { at: 11s, peer-down: leader, alarm: wrong, to: all, within: 300ms }
