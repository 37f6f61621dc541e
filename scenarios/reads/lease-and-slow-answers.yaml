# Everything is fast but the answers to n1, which leads: they take a tenth of a second. Its lease
# counts from when it asked, not from when it heard, since that is when the others' promises began.
name: lease and slow answers
story: The leader hears late that its lease was renewed. It counts from when it asked.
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
