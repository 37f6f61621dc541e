# The leader receives nothing, but the others receive its messages. Its heartbeats keep them from
# campaigning, and it can commit nothing. It must notice that no quorum answers, and step down
# (CheckQuorum).
name: deaf leader
story: The leader receives nothing, but all receive its messages. It must step down, and no acknowledged write may be lost.
cluster: { voters: 5, raft: { preVote: true, electionTimeout: [150, 300] } }
workload: { kind: kv, clients: 4, rate: 60, keys: 5, mix: { get: 5, put: 4, cas: 1 }, for: 14s }
faults:
  - { at: 2s, partition: { into: leader }, for: 3s }
  - { at: 7s, partition: { into: leader, clients: true }, for: 3s }
