# The refusal of a message from an older term must not repeat its round number under the new term. A
# restarted leader could take it for the answer to a later round, and serve a stale read (S16).
#
# Reads drive the leader's round up. Its messages are then held until there is a new leader, whose
# round is still lower.
name: round of an older term
story: A heartbeat of a former term arrives late.
seeds: [6]
cluster: { voters: 3 }
workload: { kind: kv, clients: 4, rate: 60, mix: { get: 5, put: 1 }, for: 3s }
faults:
  - { at: 2s, hold: leader, direction: outbound, for: 600ms }
