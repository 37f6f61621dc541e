# n3 has the slowest disk, so it never holds the newest entry that is committed. Its repair must end
# all the same, at a commit index that does not move (L10).
name: repair under load
story: A member that was set back to an old copy votes again, although clients never stop writing.
seeds: [1]
cluster: { voters: 3 }
bytes: true
network: { latency: 250us }
disk: { fsync: 2ms }
workload: { clients: 1, rate: 5, for: 12s }
steady: writes
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, old-copy: n3, age: 300ms }
  - { at: 600ms, disk-slow: n3, factor: 7, for: 11400ms }
