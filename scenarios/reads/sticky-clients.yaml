# Clients of other protocols, and those behind a load balancer, do not follow the leader. Their
# member forwards writes, and asks the leader for the index of each read.
name: sticky clients
story: Clients stay with one member while leaders change, and while the leader's messages to followers wait.
cluster: { voters: 3, raft: { forwardProposals: true } }
workload: { kind: kv, clients: 6, rate: 80, keys: 2, sticky: 100%, for: 6s }
network: { drop: 2% }
faults:
  - { at: 1s, clog: { from: leader, to: follower }, for: 250ms }
  - { at: 2s, crash: leader, restart: 500ms }
  - { at: 4s, clog: { from: follower, to: leader }, for: 250ms }
