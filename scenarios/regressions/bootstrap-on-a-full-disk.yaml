# Every introduction gives n3 something to record. It must not ask its full disk again for each of
# them (S25.full-disk).
name: bootstrap on a full disk
story: An initial member has no space at first. It retries with pauses, and the cluster starts once there is space.
seeds: [1]
cluster: { voters: 7, unbound: true }
workload: { clients: 1, rate: 10, for: 3s }
faults:
  - { at: 0s, disk-full: n3, for: 1s }
