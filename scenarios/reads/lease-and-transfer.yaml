# A leader hands over while it holds a lease, and receives nothing afterwards. TimeoutNow lets the
# successor win despite the voters' promises, so the leader must give up its lease before sending
# it.
name: lease and transfer
story: Leadership is transferred under lease reads, and the old leader never learns the result. Its lease must still have ended.
cluster:
  { voters: 3, raft: { leaseReads: true, electionTimeout: [500, 1000], heartbeatInterval: 50 } }
network: { latency: 500us }
workload:
  kind: kv
  clients: 40
  rate: 80
  keys: 1
  mix: { get: 8, put: 2 }
  reads: { lease: 1 }
  timeout: 100ms
  for: 13s
faults:
  - { at: 3s, partition: { into: leader }, for: 800ms }
  - { at: 3s, transfer: follower }
  - { at: 3005ms, client-storm: 30, for: 200ms }
  - { at: 6s, transfer: follower }
  - { at: 9s, partition: { into: leader }, for: 800ms }
  - { at: 9s, transfer: follower }
  - { at: 9005ms, client-storm: 30, for: 200ms }
