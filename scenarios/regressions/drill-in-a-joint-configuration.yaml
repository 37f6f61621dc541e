# An operator must not retry once the faults have ended. Here a retry would begin an explicit joint
# change that nobody ends, and the leader would refuse the drill's changes.
name: drill in a joint configuration
story: A partition delays the answer to a joint change until the faults have ended.
seeds: [99]
drill: true
cluster:
  {
    raft:
      {
        preVote: false,
        leaseReads: true,
        maxAppendEntries: 5,
        maxAppendBytes: 64,
        maxEntryBytes: 1024,
        maxUncommittedBytes: 2048,
        maxLogBytes: 16384,
        snapshotChunkBytes: 1024,
        forwardProposals: true,
        clockDriftBound: 5%,
      },
    mixed:
      [
        { level: 1, leaseReads: true, electionTimeout: [150, 300] },
        { level: 1, leaseReads: true, electionTimeout: [150, 300] },
        { leaseReads: true, electionTimeout: [150, 300] },
      ],
    snapshot: { everyEntries: 30, keep: 3, storedBytes: 1000000 },
    limits: { maxStateBytes: 200 },
    turn: 1ms,
    state: mixed,
  }
network:
  {
    latency: { minimum: 83us, mean: 500us },
    asymmetry: 4779915ppm,
    corrupt: 2110ppm,
    truncate: 7466ppm,
  }
disk: { fsync: { minimum: 1ms, mean: 5ms } }
clocks:
  {
    n1: { drift: -37043ppm },
    n2: { drift: 5% },
    n3: { drift: 33270ppm },
    n4: { drift: 5% },
    n5: { drift: -5% },
  }
workload:
  {
    kind: locks,
    keys: 10,
    mix: { get: 1, put: 3, delete: 2, expire: 1, batch: 2, any: 4, transact: 1, increment: 1 },
    reads: { linearizable: 3, lease: 2 },
    valueBytes: 8,
    timeout: 500ms,
    retries: 0,
    duplicates: 190168ppm,
    sessionless: 163791ppm,
    visitors: 30%,
    strangers: 5%,
    newcomers: 30%,
    sticky: 40%,
    watchers: 0%,
    sessionTimeout: 3s,
    clients: 8,
    rate: 80,
    for: 4s,
  }
bytes: false
blackBox: false
faults:
  - { at: 1182733us, promote: {} }
  - { id: 2, at: 3894490us, for: 105510us, partition: { shape: half } }
  - {
      id: 4,
      at: 3899953us,
      joint-change: { add: [new], remove: [leader, follower], leave: 209414us },
    }
  - { id: 5, at: 700ms, for: 475ms, stranded: { count: 20 } }
  - { id: 6, at: 1175ms, for: 500ms, disk-slow: { target: leader } }
  - { id: 8, at: 1350ms, crash: { within: 500ms, restart: 20ms, when: rows-pending } }
  - { id: 9, at: 1384ms, for: 610ms, partition: { shape: isolate, target: follower } }
  - { id: 10, at: 1994ms, for: 500ms, disk-slow: { target: lagging follower } }
  - { id: 11, at: 2083ms, crash: { within: 500ms, restart: 20ms, when: rows-pending } }
  - { id: 12, at: 2180ms, snapshot: { target: all } }
  - { id: 13, at: 2555ms, for: 434ms, partition: { shape: isolate, target: follower } }
  - { id: 14, at: 2989ms, for: 500ms, disk-slow: { target: leader } }
  - { id: 17, at: 3252ms, for: 549ms, partition: { shape: isolate, target: follower } }
