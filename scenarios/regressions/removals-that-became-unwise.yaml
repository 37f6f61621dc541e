# While there is no leader, an operator requests two removals, and then a disk is lost. Each is
# harmless alone, but together they would leave two voters, one of them without a disk. The operator
# must check again before each request reaches a leader.
name: removals that became unwise
story: Two removals wait for a leader while a disk is lost. The operator makes only those that still leave a quorum of intact disks.
seeds: [6]
cluster: { voters: 4, force: true }
workload: { kind: kv, clients: 4, rate: 40, for: 12s }
faults:
  - { at: 3s, partition: { shape: half }, for: 2s }
  - { at: 3900ms, remove: random }
  - { at: 4s, remove: random }
  - { at: 4100ms, remove: random }
  - { at: 4200ms, wipe: random, rejoin: 1500ms }
