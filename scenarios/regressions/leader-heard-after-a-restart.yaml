# A member restarts with a shorter election timeout and hears its leader once, before that is cut
# off. The shorter timeout, which begins with this message, must not end the longer promise that it
# gave before the restart.
name: leader heard after a restart
story: A member restarts with a shorter timeout and hears from its leader again. It keeps the longer promise that it gave before.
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
  - { at: 8s, crash: n2, disk: kept, restart: 1ms }
  - { at: 8300ms, partition: { around: n1 }, for: 4s }
