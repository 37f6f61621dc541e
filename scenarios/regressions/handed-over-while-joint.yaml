# Leadership is transferred during a joint change. The leader must not leave the joint configuration
# after it has told the target to campaign: the others would get that entry first, and the target
# could not win.
name: handed over while joint
story: Leadership is transferred during a membership change. The target has every entry, and wins.
seeds: [6]
cluster: { voters: 5, force: true }
network: { latency: 20ms }
disk: { fsync: 10ms }
workload: { kind: none, for: 12s }
faults:
  - { at: 2s, joint-change: { demote: [follower] } }
  - { at: 2005ms, transfer: { to: follower } }
  - { at: 4s, joint-change: { add: [n6] } }
  - { at: 4005ms, transfer: { to: follower } }
  - { at: 6s, joint-change: { add: [n7] } }
  - { at: 6010ms, transfer: { to: follower } }
  - { at: 8s, joint-change: { add: [n8] } }
  - { at: 8015ms, transfer: { to: follower } }
