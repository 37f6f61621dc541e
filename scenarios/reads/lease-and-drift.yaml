# The leader's clock runs as slow as the bound allows and the others' as fast. It is cut off, and
# just when the next leader is elected many clients read under its lease, while others write
# elsewhere: the lease must be over by then. One that ignores drift, or is counted from the receipt
# of its round, is about a tenth of an election timeout too long here.
name: lease and drift
story: The slowest leader and the fastest followers within the bound. The lease is over before the next leader is there.
cluster:
  voters: 3
  raft:
    {
      electionTimeout: [1000, 1020],
      heartbeatInterval: 100,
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
  rate: 100
  keys: 1
  mix: { get: 8, put: 2 }
  reads: { lease: 1 }
  timeout: 100ms
  for: 13s
faults:
  - { at: 1500ms, campaign: n1 }
  - { at: 4s, partition: { around: n1 }, for: 1500ms }
  - { at: 4850ms, client-storm: 30, for: 250ms }
  - { at: 7s, transfer: n1 }
  - { at: 9s, partition: { around: n1 }, for: 1500ms }
  - { at: 9850ms, client-storm: 30, for: 250ms }
