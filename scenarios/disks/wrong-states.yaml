# The states stay right, but members get evidence against them: first of corrupt rows, then of a
# majority with another state, and then of three different states. Leaders hand over meanwhile.
name: wrong states
story: Members learn that their state is wrong. They answer nothing from it and decline the lead, and serve again when it is repaired or the digests agree.
cluster: { voters: 3, state: disk }
workload:
  { kind: kv, clients: 4, rate: 20, for: 20s, sticky: 0.5, reads: { linearizable: 1, stale: 1 } }
faults:
  - { at: 1s, wrong-state: followers, kind: corrupt }
  - { at: 1010ms, transfer: follower }
  - { at: 4s, wrong-state: random, kind: outvoted, for: 5s }
  - { at: 10s, wrong-state: all, kind: disputed, for: 9s }
