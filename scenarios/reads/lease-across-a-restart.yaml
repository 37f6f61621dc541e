# A voter that helped to keep a lease restarts at once and is asked for its vote: it must refuse for
# as long as the lease may last, or a second leader writes while the first still reads. The requests
# of some clients are lost on their way to n1, so that these ask the second leader in time.
name: lease across a restart
story: Followers restart while the cut-off leader still holds its lease. They do not vote too early.
cluster:
  {
    voters: 3,
    raft:
      { leaseReads: true, electionTimeout: [500, 1000], heartbeatInterval: 100, preVote: false },
  }
network: { latency: 1ms }
workload:
  {
    kind: kv,
    clients: 12,
    rate: 200,
    keys: 1,
    mix: { get: 7, put: 3 },
    reads: { lease: 1 },
    timeout: 300ms,
    for: 14s,
  }
faults:
  - { at: 300ms, campaign: n1 }
  - { at: 3750ms, clients-cut: n1, direction: inbound, for: 40ms }
  - { at: 4s, partition: { around: n1 }, for: 2s }
  - { at: 4005ms, crash: n2, disk: kept, restart: 1ms }
  - { at: 4005ms, crash: n3, disk: kept, restart: 1ms }
  - { at: 4030ms, campaign: n2 }
  - { at: 4060ms, campaign: n3 }
  - { at: 9s, partition: isolate-leader, for: 2s }
  - { at: 9005ms, crash: followers, disk: kept, restart: 1ms }
  - { at: 9030ms, campaign: n1 }
  - { at: 9060ms, campaign: n2 }
  - { at: 9090ms, campaign: n3 }
