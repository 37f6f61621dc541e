# Writes begin on very slow disks just before healing, and their members cannot vote until they
# complete. Healing must also speed up writes that are in progress (L1).
name: slow at the end
story: Just before healing, every disk becomes a thousand times slower and has a write in progress. Once healed, those writes must complete quickly.
seeds: [6]
cluster: { voters: 3 }
disk: { fsync: 20ms }
workload: { kind: kv, clients: 4, rate: 100, for: 3s }
faults:
  - { at: 2800ms, disk-slow: n1, factor: 1000 }
  - { at: 2800ms, disk-slow: n2, factor: 1000 }
  - { at: 2800ms, disk-slow: n3, factor: 1000 }
swarm: none
