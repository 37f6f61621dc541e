# A member that is added during the run draws a drift of its own, which healing later reduces. It
# leads meanwhile, so the archive's dates have that drift, and a restore by time allows for it
# (S34).
name: archive dates of an added member
story: An added member with a drifting clock leads, and dates the entries of the archive. A restore by time allows for it.
seeds: [5]
cluster: { voters: 1, raft: { electionTimeout: [57, 90], clockDriftBound: 50% } }
archive:
  interval: 10s
  backupEvery: 60s
  retention: 60s
  latency: 1ms
  failures: 0%
  downtime: 0%
  expireAfter: 0s
workload: { clients: 2, rate: 20, mix: { put: 1 }, for: 4s }
drill: false
faults:
  - { at: 500ms, replace: n1, with: n2 }
