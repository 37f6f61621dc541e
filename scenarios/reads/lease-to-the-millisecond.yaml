# No clock drifts, but each shows only whole milliseconds. The lease ends by the leader's clock, and
# the promises by the followers' clocks, which may be nearly a millisecond ahead. The network is so
# fast that the next leader answers a write within that millisecond.
name: lease to the millisecond
story: Clocks that show whole milliseconds disagree by up to one. The lease must expire before the next leader answers a client.
cluster:
  voters: 3
  raft:
    {
      electionTimeout: [1000, 1001],
      heartbeatInterval: 100,
      preVote: false,
      leaseReads: true,
      clockDriftBound: 0ppm,
    }
network: { latency: 20us }
disk: { fsync: 10us, write: 5us }
clocks: { n2: { offset: 930us }, n3: { offset: 930us } }
workload:
  kind: kv
  clients: 300
  rate: 200
  keys: 1
  mix: { get: 1, put: 1 }
  reads: { lease: 1 }
  readers: 60%
  timeout: 6ms
  for: 10s
faults:
  - { at: 1500ms, campaign: n1 }
  # The last message that the others receive is a heartbeat.
  - { at: 2840ms, client-storm: 0, for: 1030ms }
  - { at: 2950ms, partition: { around: n1 }, for: 1200ms }
  - { at: 3880ms, client-storm: 100, for: 40ms }
  - { at: 4940ms, transfer: n1 }
  - { at: 5340ms, client-storm: 0, for: 1030ms }
  - { at: 5450ms, partition: { around: n1 }, for: 1200ms }
  - { at: 6380ms, client-storm: 100, for: 40ms }
  - { at: 7440ms, transfer: n1 }
  - { at: 7840ms, client-storm: 0, for: 1030ms }
  - { at: 7950ms, partition: { around: n1 }, for: 1200ms }
  - { at: 8880ms, client-storm: 100, for: 40ms }
