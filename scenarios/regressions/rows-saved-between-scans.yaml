# Scans follow each other without a pause, and rows cannot be saved during one. They must be saved
# in between, or else no backup begins and writes stop (L10).
name: rows saved between scans
story: A backup begins, and writes go on, while callers scan again and again.
seeds: [1]
cluster: { voters: 1, state: disk }
disk: { read: 3ms }
workload: { clients: 1, rate: 5, for: 10s }
steady: scans
faults:
  - { at: 1s, backup: leader }
