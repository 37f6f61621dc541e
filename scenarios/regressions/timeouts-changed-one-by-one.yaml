# An election timeout is being changed member by member: the leader still has the long one, and the
# others the short one. When the leader is cut off, a lease based on its own timeout would outlast
# the election of a successor.
name: timeouts changed one by one
story: Members run with different election timeouts. No lease is longer than what the others promise.
seeds: [1, 2]
cluster:
  voters: 3
  raft: { leaseReads: true, heartbeatInterval: 100, preVote: false }
  mixed:
    - { electionTimeout: [500, 700] }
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
  for: 12s
faults:
  - { at: 300ms, campaign: n1 }
  - { at: 4s, partition: { around: n1 }, for: 4s }
  - { at: 8800ms, transfer: n1 }
  - { at: 9200ms, partition: { around: n1 }, for: 2s }
