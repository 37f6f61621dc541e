# A stored bit flips on one member after another. Recovery must detect it, since LevelDB alone would
# silently reopen with a shorter log and an older vote. The member must not vote until it is
# repaired or replaced.
name: bit rot
story: Bits flip on disk. Every flip is found, and the member is repaired or replaced before it takes part again.
cluster: { voters: 5 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 3s, bit-rot: follower, restart: 300ms }
  - { at: 9s, bit-rot: leader, restart: 300ms }
  - { at: 15s, bit-rot: random, restart: 300ms }
