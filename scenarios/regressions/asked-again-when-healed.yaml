# Found by swarm seed 70877 (L4). An operator asks for a joint change that is to be left on request,
# of a leader that does not live to answer: when the cluster is healed without it, the operator asks
# its successor again. The liveness phase looked for a joint configuration to leave on the
# operator's behalf at a moment when the newcomer did not follow yet, so that nobody counted as
# leader, and never again. The core did what it promises: it leaves such a one when it is told to.
# The operator asks now whenever one comes into force (sim/src/raft/liveness.ts). Failed under seeds
# 155.
name: asked again when healed
story: An operator wants a joint change of a leader that does not live to answer. The cluster is healed, the next leader is asked again, and the change begins and ends.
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
