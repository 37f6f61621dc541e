# A follower's first answer after its snapshot commits a joint change, and the next entry removes
# it. S22 must not demand that it receives this entry.
#
# Seeds: 2697
name: removed after its snapshot
story: A removed member is sent nothing more.
cluster:
  {
    raft:
      {
        preVote: false,
        maxInflightMessages: 2,
        maxInflightBytes: 65536,
        maxEntryBytes: 256,
        maxUncommittedBytes: 2048,
        maxLogBytes: 4096,
        snapshotChunkBytes: 256,
        forwardProposals: true,
        transferTimeout: 800,
        electionTimeout: [200, 400],
      },
    mixed:
      [
        { leaseReads: false, electionTimeout: [200, 400] },
        { leaseReads: false, electionTimeout: [600, 1200] },
        { leaseReads: false, electionTimeout: [600, 1200] },
      ],
    snapshot: { everyEntries: 5, keep: 1, storedBytes: 1000000 },
    state: mixed,
    unbound: true,
  }
network:
  {
    latency: { minimum: 500us, mean: 5ms },
    asymmetry: 4248327ppm,
    drop: 3%,
    reorder: 1%,
    reorderWindow: 2ms,
    truncate: 3991ppm,
    capacity: 6,
  }
disk:
  {
    write: { distribution: exponential, minimum: 2us, mean: 10us },
    fsync: { distribution: exponential, minimum: 20us, mean: 100us },
    read: { distribution: exponential, minimum: 10us, mean: 50us },
    crash: { kept: 3, dropped: 3, torn: 1 },
  }
workload:
  {
    kind: locks,
    keys: 2,
    skew: 80%,
    mix: { get: 6, put: 4, cas: 1, delete: 1, expire: 1, batch: 1, increment: 2, any: 1 },
    reads: { linearizable: 2, stale: 1 },
    valueBytes: 8,
    timeout: 1169936us,
    retries: 0,
    duplicates: 120771ppm,
    sessionless: 286258ppm,
    readers: 30%,
    visitors: 0%,
    strangers: 0%,
    newcomers: 0%,
    watchers: 20%,
    sessionTimeout: 10s,
    clients: 11,
    rate: 44,
    for: 4s,
  }
faults:
  - { at: 1449793us, disk-error: { target: follower, restart: 569106us } }
  - { at: 1294634us, wipe: { target: follower, rejoin: 188190us } }
  - { at: 1433687us, stale-read: {} }
  - { at: 3256270us, misdirected-write: { settle: 21765us, restart: 1378982us } }
  - {
      at: 3343095us,
      for: 656905us,
      partition: { shape: minority-third, types: [InstallSnapshot], clients: true },
    }
  - { at: 3019150us, for: 438185us, network: { truncate: 38241ppm } }
  - { at: 3060257us, for: 939743us, partition: { shape: minority-third } }
  - {
      at: 3983293us,
      interrupt-joint: { add: [new], remove: [follower], when: committed, restart: 766547us },
    }
