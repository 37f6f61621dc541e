# Fails under --seed 1

name: short
story: 'Shrunk from short, seed 1. It breaks MACHINE: spend() with the key "key1" broke the invariant "no
  debt". State: {"rows":Table {0 => true},"credit":-1}.'
cluster: { voters: 1, raft: { maxEntryBytes: 1048576 } }
workload: { clients: 2, for: 30ms }
blackBox: false
liveness: false
