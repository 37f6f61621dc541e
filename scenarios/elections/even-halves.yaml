# Four voters, cut into halves. Two of four are no majority: neither half may elect a leader or
# commit anything (a quorum that is off by one for even sizes lets both do it).
name: even halves
story: Four voters fall apart into two and two. Nobody decides anything until they are together again.
cluster: { voters: 4, raft: { checkQuorum: false } }
workload: { kind: kv, clients: 6, rate: 60, for: 14s }
faults:
  - { at: 2s, partition: { groups: [[n1, n2], [n3, n4]] }, for: 2s }
  - { at: 6s, partition: { groups: [[n1, n3], [n2, n4]] }, for: 2s }
  - { at: 10s, partition: { groups: [[n1, n4], [n2, n3]] }, for: 2s }
