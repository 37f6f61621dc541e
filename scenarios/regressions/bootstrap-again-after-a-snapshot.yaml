# Damage brings back an unfinished record of the bootstrap. Later the member restarts with a
# leader's snapshot, no entry and no vote. It must not begin the bootstrap again, which would wait
# for ever for the initial members that have been removed.
name: bootstrap again after a snapshot
story: A member with a repaired log restarts just after it has installed a snapshot, and must catch up.
seeds: [hunt-a/781]
drill: true
cluster:
  {
    voters: 7,
    raft:
      {
        heartbeatInterval: 401,
        maxAppendEntries: 2,
        maxAppendBytes: 512,
        maxEntryBytes: 256,
        maxUncommittedBytes: 65536,
        maxLogBytes: 16384,
        snapshotChunkBytes: 256,
        forwardProposals: true,
        transferTimeout: 1918,
        electionTimeout: [567, 959],
        clockDriftBound: 0%,
      },
    mixed:
      [
        { leaseReads: false, electionTimeout: [567, 959] },
        { leaseReads: false, electionTimeout: [1134, 1918] },
        { leaseReads: false, electionTimeout: [2268, 3836] },
      ],
    snapshot: { everyEntries: 50, keep: 5 },
    unbound: true,
  }
network: { latency: { distribution: bimodal, minimum: 40ms, mean: 200ms }, duplicate: 1% }
disk: { crash: { kept: 1, dropped: 1, torn: 3 } }
clocks:
  {
    n1: { offset: 7163344us },
    n2: { offset: 223153us },
    n3: { offset: 1282652us },
    n4: { offset: 1061124us },
    n5: { offset: 9637874us },
    n6: { offset: 3516642us },
    n7: { offset: 9051910us },
  }
workload:
  {
    keys: 30,
    mix: { get: 8, put: 6, cas: 3, delete: 1, expire: 1, batch: 2, transact: 3 },
    reads: { linearizable: 4 },
    valueBytes: 1,
    timeout: 2600ms,
    retries: 1,
    sessionless: 110659ppm,
    readers: 30%,
    visitors: 0%,
    strangers: 5%,
    newcomers: 30%,
    sticky: 40%,
    watchers: 20%,
    clients: 8,
    rate: 57,
    for: 18901ms,
  }
faults:
  - {
      at: 2256850us,
      old-store: { store: rows, age: 715959us, restart: 239331us, compact: true, times: 4 },
    }
  - { at: 2101414us, for: 691796us, partition: { shape: random-pair, direction: inbound } }
  - {
      at: 2038494us,
      old-store: { store: witness, age: 102369us, restart: 61732us, compact: true, times: 3 },
    }
  - { at: 4038931us, transfer: { unnamed: true, late: 301724us } }
  - { at: 3831103us, disk-error: { operation: read, restart: 1119759us } }
  - { at: 6297529us, for: 989590us, network: { duplicate: 155847ppm } }
  - {
      id: 7,
      at: 6775433us,
      for: 511686us,
      partition: { shape: majorities-ring, direction: inbound, clients: true },
    }
  - {
      id: 8,
      at: 6539503us,
      for: 1440307us,
      partition: { shape: isolate-leader, types: [AppendEntries, InstallSnapshot] },
    }
  - { id: 10, at: 8319997us, for: 968397us, partition: { shape: majorities-ring } }
  - { id: 11, at: 8162265us, for: 1088794us, pause: { target: leader } }
  - {
      id: 13,
      at: 11477542us,
      for: 3702355us,
      network: { reorder: 165916ppm, reorderWindow: 895078us },
    }
  - { id: 17, at: 14511132us, old-copy: { age: 686615us } }
  - { id: 19, at: 14590466us, peer-down: { to: random, within: 0s, restart: 1150205us } }
  - { id: 20, at: 16639714us, late-messages: { target: follower, length: 27%, times: 12 } }
  - { id: 21, at: 17557389us, for: 1165821us, network: { drop: 123121ppm } }
  - { id: 22, at: 17085072us, remove: {} }
  - {
      id: 23,
      at: 17245411us,
      misdirected-write: { target: follower, settle: 203938us, restart: 1037321us },
    }
