# A follower with its state on disk has installed a snapshot. It refuses a round that says nothing
# about its log, and its answer to the next round follows at once. The leader need not send entries
# in between (S22).
#
# Seeds: 76
name: a round before the entries
story: A member has installed its snapshot and refuses an empty round. The leader sends entries after the next answer.
cluster:
  {
    learners: 1,
    raft: { preVote: false, leaseReads: true, maxLogBytes: 8192, snapshotChunkBytes: 32 },
    snapshot: { keep: 1 },
    turn: 20ms,
    state: disk,
  }
network:
  {
    latency: { minimum: 200us, mean: 1ms },
    asymmetry: 4194276ppm,
    duplicate: 1%,
    truncate: 3170ppm,
  }
clocks: { n1: { offset: 8837us }, n2: { offset: 6472734us }, n6: { offset: 4383445us } }
workload:
  {
    keys: 1,
    mix: { get: 2, put: 1, delete: 1, batch: 1 },
    reads: { linearizable: 2, lease: 2 },
    valueBytes: 1,
    timeout: 533560us,
    retries: 20,
    readers: 30%,
    sessionTimeout: 10s,
    clients: 6,
    rate: 36,
    for: 9490ms,
  }
blackBox: false
liveness: false
faults:
  - { id: 1, at: 2142155us, for: 2820475us, disk-slow: { target: leader, factor: 30 } }
  - { id: 2, at: 1882052us, add: {} }
  - { id: 3, at: 1830109us, for: 908422us, disk-full: {} }
  - {
      id: 4,
      at: 4039241us,
      for: 2087133us,
      partition: { shape: clients-cut-off, direction: inbound },
    }
  - { id: 6, at: 7895126us, for: 1447749us, partition: { shape: half, direction: outbound } }
