# Every member reaches a majority, but no two reach the same one. The cluster may stall, but must
# not diverge.
name: ring
story: Every member reaches a different majority. Each term has at most one leader, and there is one history.
cluster: { voters: 5 }
workload: { kind: kv, clients: 5, rate: 60, for: 16s }
faults:
  - { at: 2s, partition: majorities-ring, for: 4s }
  - { at: 9s, partition: majorities-ring, for: 4s }
