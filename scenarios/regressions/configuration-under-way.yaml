# A leader sends a joint configuration to its followers, and crashes before its own write is
# durable. When the liveness phase chooses the members to heal, that configuration is in no log,
# only in flight. The healed members must include a quorum of it too (L1).
name: configuration under way
story: A leader sends a joint configuration, and crashes before it is on its own disk. The cluster is healed while the messages are in flight, and the change continues.
seeds: [17, 10, 29, 30]
cluster:
  {
    voters: 4,
    raft: { preVote: true, checkQuorum: false, heartbeatInterval: 50, electionTimeout: [300, 600] },
    turn: 0,
    force: true,
  }
network: { latency: { minimum: 20ms, mean: 25ms } }
workload: { kind: kv, clients: 3, rate: 50, for: 6s }
faults:
  - { at: 5995ms, interrupt-joint: { add: [n5, n6], remove: [n1], restart: 1ms } }
