# The leader's clock runs as slow as the bound allows, and the others' as fast. The leader is cut
# off. Just as the next one is elected, many clients read under the old lease while others write
# elsewhere, so the lease must have expired. A lease that ignores drift, or starts when its round is
# answered, is about a tenth of an election timeout too long here.
name: lease and drift
story: The leader's clock is slow and the followers' are fast, within the bound. The lease must expire before the next leader is elected.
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
