# A member restarts with a shorter election timeout just after it answered its leader. It must keep
# the promise that it gave with the longer one, or it could elect a successor while the lease is
# still valid.
name: promises outlive a restart
story: A member restarts with a shorter timeout. It keeps the longer promise that it gave before.
seeds: [6]
cluster:
  voters: 3
  raft: { leaseReads: true, heartbeatInterval: 100, preVote: false }
  mixed:
    - { electionTimeout: [500, 700] }
    - { electionTimeout: [3000, 3500] }
    - { electionTimeout: [3000, 3500] }
    - { electionTimeout: [500, 700] }
network: { latency: 1ms }
workload:
  kind: kv
  clients: 30
  rate: 200
  keys: 1
  mix: { get: 7, put: 3 }
  reads: { lease: 1 }
  readers: 50%
  timeout: 300ms
  for: 14s
faults:
  - { at: 300ms, campaign: n1 }
  - { at: 8s, partition: { around: n1 }, for: 4s }
  - { at: 8005ms, crash: n2, disk: kept, restart: 1ms }
