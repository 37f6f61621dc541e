# Found by swarm seed 7187 (L1): the liveness phase healed the disks of its core, but a write that
# had begun while a disk was a hundred times slower went on for as long as was drawn for it then,
# and its member could not vote meanwhile. A bug of the simulator: healing did not reach what was
# under way.
name: slow at the end
story: Just before everything heals, every disk becomes a thousand times slower, and each has a write under way. Once healed they must be quick.
cluster: { voters: 3 }
disk: { fsync: 20ms }
workload: { kind: kv, clients: 4, rate: 100, for: 3s }
faults:
  - { at: 2800ms, disk-slow: n1, factor: 1000 }
  - { at: 2800ms, disk-slow: n2, factor: 1000 }
  - { at: 2800ms, disk-slow: n3, factor: 1000 }
swarm: none
