# Everything is fast except the answers to the leader n1, which take 100 ms. Its lease must start
# when it sent the round, not when the answers arrived, since the followers' promises began earlier.
name: lease and slow answers
story: The answers that renew a lease arrive late. The lease must count from when the leader asked.
cluster:
  voters: 3
  raft: { electionTimeout: [1000, 1020], heartbeatInterval: 50, preVote: false, leaseReads: true }
network: { latency: 200us }
disk: { fsync: 100us }
clocks: { n3: { offset: 11ms } }
workload:
  kind: kv
  clients: 40
  rate: 60
  keys: 1
  mix: { get: 8, put: 2 }
  reads: { lease: 1 }
  timeout: 300ms
  for: 13s
faults:
  - { at: 100ms, network: { from: n2, to: n1, latency: 100ms }, for: 12s }
  - { at: 100ms, network: { from: n3, to: n1, latency: 100ms }, for: 12s }
  - { at: 1200ms, campaign: n1 }
  - { at: 4s, partition: { from: n1 }, for: 1500ms }
  - { at: 4940ms, client-storm: 40, for: 250ms }
  - { at: 7s, transfer: n1 }
  - { at: 9s, partition: { from: n1 }, for: 1500ms }
  - { at: 9940ms, client-storm: 40, for: 250ms }
