# A leader is cut off with its clients and goes on appending what it can never commit, while the
# others elect a new one and go on. When it returns, its tail must give way to the new leader's log,
# and only its tail (Figure 7's leftovers).
name: conflicting tails
story: A leader cut off from the others writes on alone. Afterwards its tail is dropped, and nothing that was committed.
cluster: { voters: 5, raft: { checkQuorum: false } }
workload: { kind: kv, clients: 8, rate: 80, for: 16s }
faults:
  - { at: 2s, partition: isolate-leader, for: 2s }
  - { at: 6s, partition: isolate-leader, for: 2s }
  - { at: 10s, partition: { groups: [[n1, n2], [n3, n4, n5]] }, for: 2s }
