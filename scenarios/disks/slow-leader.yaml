# The leader's disk is slow, but not slow enough to count as stalled, and one follower is down.
# Every write therefore needs the leader's own durable copy. A leader that counts what it has only
# in memory, or answers before the fsync, loses the write in the crash.
name: slow leader
story: The leader's own disk is the slowest of the quorum. It does not count itself before its write is durable.
cluster: { voters: 3 }
disk: { fsync: 500us, crash: { kept: 0, dropped: 1, torn: 0 } }
workload: { kind: kv, clients: 4, rate: 40, for: 14s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, disk-slow: leader, factor: 100, for: 3s }
  - { at: 2s, partition: { groups: [[n1, n2], [n3]] }, for: 2s }
  - { at: 3s, crash: leader, when: persist-pending, disk: dropped, restart: 500ms }
  - { at: 7s, disk-slow: leader, factor: 100, for: 4s }
  - { at: 8s, crash: follower, disk: dropped, restart: 2s }
  - { at: 9s, crash: leader, when: persist-pending, disk: dropped, restart: 200ms }
