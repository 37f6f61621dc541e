# A leader is cut off with its clients, and keeps appending entries that it can never commit, while
# the others elect a new leader. When it returns, exactly that tail must be overwritten (as in
# Figure 7).
name: conflicting tails
story: A leader that is cut off keeps appending. Afterwards its tail is dropped, but no committed entry.
cluster: { voters: 5, raft: { checkQuorum: false } }
workload: { kind: kv, clients: 8, rate: 80, for: 16s }
faults:
  - { at: 2s, partition: isolate-leader, for: 2s }
  - { at: 6s, partition: isolate-leader, for: 2s }
  - { at: 10s, partition: { groups: [[n1, n2], [n3, n4, n5]] }, for: 2s }
