# A client gives up on a slow member, and gets its refusal before it has asked another one. The
# client ignores that refusal, so S25 must not count it.
#
# Seeds: 13147
name: refusal of a silent member
story: Only a refusal that the client still waits for counts.
cluster:
  {
    voters: 1,
    learners: 2,
    raft:
      {
        preVote: false,
        leaseReads: true,
        maxAppendEntries: 2,
        maxAppendBytes: 64,
        maxEntryBytes: 1024,
        maxUncommittedBytes: 2048,
        maxLogBytes: 65536,
        snapshotChunkBytes: 256,
        transferTimeout: 218,
        electionTimeout: [66, 109],
      },
    snapshot: { everyEntries: 200, storedBytes: 1000000 },
    state: mixed,
    unbound: true,
  }
network:
  {
    latency: { distribution: bimodal, minimum: 50us, mean: 500us },
    asymmetry: 4408764ppm,
    duplicate: 10%,
    reorder: 1%,
    reorderWindow: 2ms,
    corrupt: 2602ppm,
    truncate: 8507ppm,
    capacity: 35,
  }
disk:
  {
    write: { minimum: 100us, mean: 500us },
    fsync: { minimum: 1ms, mean: 5ms },
    read: { minimum: 500us, mean: 2500us },
    crash: { kept: 1, dropped: 0, torn: 1 },
  }
clocks: { n1: { drift: -1000ppm }, n2: { drift: 419ppm }, n3: { drift: 1000ppm } }
workload:
  {
    keys: 10,
    skew: 30%,
    mix: { get: 6, put: 7, cas: 3, delete: 2, any: 2 },
    reads: { linearizable: 3, lease: 3 },
    valueBytes: 64,
    timeout: 217640us,
    retries: 20,
    duplicates: 167329ppm,
    readers: 30%,
    visitors: 15%,
    strangers: 0%,
    newcomers: 0%,
    watchers: 0%,
    clients: 9,
    rate: 32,
    for: 4345ms,
  }
bytes: true
blackBox: false
liveness: false
faults:
  - {
      at: 1983753us,
      for: 2361247us,
      network: { latency: { distribution: exponential, minimum: 20ms, mean: 200ms } },
    }
