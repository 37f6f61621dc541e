# Found by swarm seed 51651 (L1). A leader crashes in the moment after it sent a joint configuration
# to its followers; its own write of it is lost with the crash. When the liveness phase chose whom
# to heal, that configuration was in no log, only on its way to two of them: the core had a quorum
# of the old configuration, not of the joint one that came into force a millisecond later, and could
# elect nobody. The core did what it promises; whom to heal was chosen wrongly: configurations on
# their way to a log count now like those in logs (sim/src/raft/liveness-core.ts). Failed under
# seeds 10, 17, 29, 30.
name: configuration under way
story: A leader sends a joint configuration and crashes before it has it on its own disk. The cluster is healed while the messages are under way; they arrive, and the change goes on.
cluster:
  {
    voters: 4,
    raft: { preVote: true, checkQuorum: false, heartbeatInterval: 50, electionTimeout: [300, 600] },
  }
network: { latency: { minimum: 20ms, mean: 25ms } }
workload: { kind: kv, clients: 3, rate: 50, for: 6s }
faults:
  - { at: 5995ms, interrupt-joint: { add: [n5, n6], remove: [n1], restart: 1ms } }
