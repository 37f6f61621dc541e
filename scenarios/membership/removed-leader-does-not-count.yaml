# n1 leads three voters and is removed while n3 is cut off. The new configuration is {n2 n3}, so n1
# and n2 are not a quorum. Nothing may be committed until n3 is back.
name: removed leader does not count
story: A leader that is being removed keeps replicating, but does not count itself. With one of the two others cut off, nothing is committed.
cluster: { voters: 3, raft: { checkQuorum: false } }
workload: { kind: kv, clients: 4, rate: 60, for: 14s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, partition: { groups: [[n1, n2], [n3]] }, for: 3s }
  - { at: 2020ms, remove: n1 }
