# {n1 n2 n3} becomes {n1 n4 n5} through a joint configuration that is left only later. Meanwhile the
# old majority, n2 and n3, is cut off. Neither majority may decide anything alone.
name: both majorities
story: While joint, the old and the new majority are separated. Neither can decide without the other.
cluster: { voters: 3, raft: { checkQuorum: false }, force: true }
workload: { kind: kv, clients: 6, rate: 60, for: 16s }
faults:
  - { at: 100ms, campaign: n1 }
  - { at: 2s, joint-change: { add: [n4, n5], remove: [n2, n3], leave: 5s } }
  - { at: 3s, partition: { groups: [[n1, n4, n5], [n2, n3]] }, for: 2s }
  - { at: 6s, partition: { groups: [[n4, n5], [n1, n2, n3]] }, for: 500ms }
  - { at: 9s, partition: { groups: [[n1], [n4, n5]] }, for: 2s }
