# The refusal of a message from an older term must not repeat its round number under the new term. A
# restarted leader could take it for the answer to a later round, and serve a stale read (S16).
#
# Seeds: 5~4
name: round of an older term
story: A heartbeat of a former term arrives late.
cluster:
  {
    voters: 3,
    learners: 1,
    raft: { preVote: false, leaseReads: true },
    mixed:
      [
        { leaseReads: true, electionTimeout: [65, 72] },
        { leaseReads: true, electionTimeout: [260, 288] },
        { leaseReads: true, electionTimeout: [65, 72] },
      ],
  }
network: { latency: { distribution: bimodal, minimum: 125us, mean: 500us }, drop: 10% }
workload:
  {
    kind: ring,
    keys: 2,
    mix: { get: 5, put: 2, cas: 1, delete: 2, batch: 2 },
    reads: { linearizable: 1, lease: 6, stale: 1 },
    timeout: 2019624us,
    sessionTimeout: 10s,
    clients: 9,
    rate: 36,
    for: 150ms,
  }
blackBox: false
liveness: false
