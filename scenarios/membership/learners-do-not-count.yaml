# The leader and both learners on one side, the other two voters on the other. Three copies, but one
# vote: nothing may be committed there.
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
