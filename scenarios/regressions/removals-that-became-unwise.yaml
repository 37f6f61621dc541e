# Found by swarm (seed 2036 of its day): "no quorum is left with its disk", which the fault atlas
# exists to prevent. While nobody leads, an operator asks for two removals, each harmless by itself,
# and then a disk is lost, harmless by itself too. All three together left a configuration of two,
# one of them without a disk. The operator now looks again before a leader hears of it.
name: removals that became unwise
story: Two removals wait for a leader while a disk is lost. The operator makes only those that still leave a quorum of whole disks.
cluster: { voters: 4 }
workload: { kind: kv, clients: 4, rate: 40, for: 12s }
faults:
  - { at: 3s, partition: { shape: half }, for: 2s }
  - { at: 3900ms, remove: random }
  - { at: 4s, remove: random }
  - { at: 4100ms, remove: random }
  - { at: 4200ms, wipe: random, rejoin: 1500ms }
