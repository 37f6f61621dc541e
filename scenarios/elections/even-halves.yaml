# Four voters are split into halves. Two of four are not a majority, so neither half may elect a
# leader or commit anything. A quorum that is off by one for even sizes would let both do so.
name: even halves
story: Four voters are split two and two. Nothing may be decided until the partition heals.
cluster: { voters: 4, raft: { checkQuorum: false } }
workload: { kind: kv, clients: 6, rate: 60, for: 14s }
faults:
  - { at: 2s, partition: { groups: [[n1, n2], [n3, n4]] }, for: 2s }
  - { at: 6s, partition: { groups: [[n1, n3], [n2, n4]] }, for: 2s }
  - { at: 10s, partition: { groups: [[n1, n4], [n2, n3]] }, for: 2s }
