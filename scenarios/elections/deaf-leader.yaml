# The leader hears nobody but everyone hears it: its heartbeats keep the others from campaigning,
# and it can commit nothing. It must notice that no quorum answers and step down (CheckQuorum), and
# nothing it acknowledged may be lost.
name: deaf leader
story: The leader hears nobody but everyone hears it. It must step down, and nothing it acknowledged may be lost.
cluster: { voters: 5, raft: { preVote: true, electionTimeout: [150, 300] } }
workload: { kind: kv, clients: 4, rate: 60, keys: 5, mix: { get: 5, put: 4, cas: 1 }, for: 14s }
faults:
  - { at: 2s, partition: { into: leader }, for: 3s }
  - { at: 7s, partition: { into: leader, clients: true }, for: 3s }
