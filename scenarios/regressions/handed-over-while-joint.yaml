# Members change, and leadership is handed over in the same moment. The joint configuration ended by
# itself after the target had been told to stand for election: one more entry, which the others had
# first, so that it could not win.
name: handed over while joint
story: Leadership is handed over amid a change of members. The target has every entry there is, and wins.
cluster: { voters: 5 }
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
