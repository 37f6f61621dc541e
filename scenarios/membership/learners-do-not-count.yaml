# The leader and both learners are on one side of a partition, and the other two voters on the
# other. The leader's side has three copies but one vote, so it may commit nothing.
name: learners do not count
story: A leader alone with two learners has three copies and one vote. It decides nothing.
cluster: { voters: 3, learners: 2, raft: { checkQuorum: false } }
workload: { kind: kv, clients: 6, rate: 60, for: 14s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, partition: { groups: [[n1, n4, n5], [n2, n3]] }, for: 2s }
  - { at: 6s, partition: { groups: [[n1, n4, n5], [n2], [n3]] }, for: 2s }
  - { at: 9s, promote: n4 }
  - { at: 11s, demote: n2 }
