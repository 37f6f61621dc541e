# A member whose state was on disk restarts with it in memory, and receives a newer snapshot before
# it has read its rows. The rows must not replace that snapshot.
#
# Seeds: 2283
name: snapshot arrives while rows are read
story: Rows that are read late never replace a newer snapshot.
cluster:
  {
    learners: 1,
    raft:
      {
        preVote: false,
        leaseReads: true,
        maxInflightMessages: 3,
        maxInflightBytes: 64,
        maxAppendEntries: 2,
        maxAppendBytes: 8192,
        maxEntryBytes: 256,
        maxUncommittedBytes: 2048,
        maxLogBytes: 16384,
        snapshotChunkBytes: 4096,
        transferTimeout: 174,
        electionTimeout: [69, 87],
        clockDriftBound: 20%,
      },
    mixed:
      [
        { leaseReads: true, electionTimeout: [69, 87] },
        { level: 1, leaseReads: true, electionTimeout: [69, 87] },
        { level: 1, leaseReads: false, electionTimeout: [207, 261] },
      ],
    snapshot: { everyEntries: 20, keep: 0 },
    turn: 5ms,
    state: mixed,
    unbound: true,
  }
network:
  {
    latency: { distribution: exponential, minimum: 1ms, mean: 2ms },
    asymmetry: 2679500ppm,
    drop: 3%,
    duplicate: 10%,
    reorder: 30%,
    reorderWindow: 10ms,
    corrupt: 3229ppm,
    truncate: 9952ppm,
    capacity: 13,
  }
disk:
  {
    write: { distribution: bimodal, minimum: 400us, mean: 2ms },
    fsync: { distribution: bimodal, minimum: 4ms, mean: 20ms },
    read: { distribution: bimodal, minimum: 2ms, mean: 10ms },
    crash: { kept: 2, dropped: 3, torn: 1 },
  }
clocks:
  {
    n1: { offset: 5971718us, drift: 20% },
    n2: { offset: 6581379us, drift: 20% },
    n3: { offset: 4465103us, drift: -197176ppm },
    n4: { offset: 2726159us, drift: 20% },
    n5: { offset: 7539045us, drift: -47395ppm },
    n6: { offset: 2981311us, drift: 107142ppm },
  }
workload:
  {
    keys: 30,
    mix: { get: 6, put: 2, cas: 4, batch: 2, transact: 3 },
    reads: { linearizable: 2, lease: 2, stale: 1 },
    valueBytes: 1,
    timeout: 242872us,
    retries: 1,
    duplicates: 68918ppm,
    sessionless: 161100ppm,
    readers: 60%,
    visitors: 15%,
    strangers: 0%,
    newcomers: 0%,
    watchers: 20%,
    rate: 34,
    for: 3850ms,
  }
liveness: false
faults:
  - { id: 1, at: 1116614us, misdirected-write: { settle: 14216us, restart: 190117us } }
  - { id: 2, at: 992006us, clock-step: { by: 50ms } }
  - { id: 3, at: 1023091us, snapshot: { target: follower } }
  - { id: 4, at: 3219396us, crash: { disk: dropped, restart: 500ms } }
  - { id: 6, at: 2909765us, crash: { target: leader, when: elected, restart: 50ms } }
  - { id: 7, at: 2948834us, for: 901166us, disk-full: { target: follower } }
  - { id: 9, at: 3084282us, for: 765718us, network: { duplicate: 55382ppm } }
