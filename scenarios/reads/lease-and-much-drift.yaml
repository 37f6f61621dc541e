# Like lease-and-drift, with a timeout ten times as long. A lease whose length is right only for
# small drift bounds is 45 ms too long here.
name: lease and much drift
story: A long lease under clocks with a large drift. For any drift bound, it must expire before the next leader is elected.
cluster:
  voters: 3
  raft:
    {
      electionTimeout: [10000, 10001],
      heartbeatInterval: 1000,
      preVote: false,
      leaseReads: true,
      clockDriftBound: 5%,
    }
network: { latency: 200us }
disk: { fsync: 100us }
clocks: { n1: { drift: -5% }, n2: { drift: 5% }, n3: { drift: 5%, offset: 7ms } }
workload:
  kind: kv
  clients: 40
  rate: 20
  keys: 1
  mix: { get: 8, put: 2 }
  reads: { lease: 1 }
  timeout: 100ms
  for: 45s
faults:
  - { at: 1500ms, campaign: n1 }
  - { at: 15s, partition: { around: n1 }, for: 12s }
  - { at: 23500ms, client-storm: 30, for: 2s }
  - { at: 29s, transfer: n1 }
  - { at: 32s, partition: { around: n1 }, for: 12s }
  - { at: 40500ms, client-storm: 30, for: 2s }
