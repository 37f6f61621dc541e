# Every member hears a majority, and no two hear the same one. There must be progress or none, never
# two truths.
name: ring
story: Everybody hears a majority, but no two the same. One leader at most in each term, one history.
cluster: { voters: 5 }
workload: { kind: kv, clients: 5, rate: 60, for: 16s }
faults:
  - { at: 2s, partition: majorities-ring, for: 4s }
  - { at: 9s, partition: majorities-ring, for: 4s }
