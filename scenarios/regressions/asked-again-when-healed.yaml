# An operator requests a joint change that must be left explicitly, but the leader dies before it
# answers. A retry after healing would bring the joint configuration into force late, when nobody
# asks to leave it any more (L4).
name: asked again when healed
story: The leader dies before it answers a request for a joint change. No joint configuration may last after healing.
seeds: [155]
cluster:
  {
    voters: 4,
    raft:
      {
        preVote: false,
        electionTimeout: [1600, 3200],
        heartbeatInterval: 400,
        maxInflightMessages: 2,
      },
  }
network: { latency: { distribution: exponential, minimum: 25ms, mean: 200ms } }
workload: { kind: kv, clients: 3, rate: 20, for: 12s, keys: 1 }
faults:
  - { at: 11960ms, joint-change: { add: [n5], remove: [follower], leave: 844ms } }
