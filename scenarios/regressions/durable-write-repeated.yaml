# A write is durable, but its slow tail marker delays the report. The next write finds the disk
# full, so the member repeats both. The store ignores the first, and so must its audit (S22).
name: a durable write is repeated
story: A disk fills up while a durable write is not reported yet. The member repeats that write, and it counts once.
seeds: [2, 4, 6]
cluster: { voters: 2 }
disk: { fsync: 2ms }
workload: { clients: 4, rate: 100, mix: { put: 1 }, for: 1s }
bytes: true
audits: all
liveness: false
faults:
  - { at: 450ms, disk-slow: all, factor: 40, for: 400ms }
  - { at: 500ms, disk-full: all, for: 150ms }
