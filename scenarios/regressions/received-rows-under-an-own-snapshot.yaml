# A new member installs a snapshot into its rows, leads before it applies anything more, and makes
# its own snapshot for a follower. The log then no longer names the received snapshot, but a restart
# must still accept the rows.
name: received rows under an own snapshot
story: Rows count if the log has any snapshot at their index.
seeds: [71]
cluster:
  {
    raft:
      {
        leaseReads: true,
        maxAppendEntries: 5,
        maxAppendBytes: 8192,
        maxEntryBytes: 256,
        maxUncommittedBytes: 2048,
        maxLogBytes: 65536,
        snapshotChunkBytes: 4096,
        transferTimeout: 208,
        electionTimeout: [87, 104],
        clockDriftBound: 20%,
      },
    mixed: [{ level: 2 }],
    snapshot: { everyEntries: 200 },
    state: disk,
  }
network: { latency: { minimum: 400us, mean: 2ms }, asymmetry: 2245718ppm, corrupt: 673ppm }
disk: { crash: { kept: 3, dropped: 2, torn: 1 } }
clocks:
  {
    n1: { offset: 6797720us },
    n2: { offset: 3081885us },
    n3: { offset: 1916045us },
    n4: { offset: 3427544us },
    n5: { offset: 5683180us },
  }
workload:
  {
    keys: 30,
    mix: { get: 5, put: 1, cas: 4, delete: 1, batch: 2, any: 4 },
    reads: { linearizable: 3, lease: 4 },
    valueBytes: 64,
    timeout: 235936us,
    visitors: 0%,
    strangers: 0%,
    newcomers: 0%,
    watchers: 0%,
    sessionTimeout: 3s,
    clients: 3,
    rate: 29,
    for: 22s,
  }
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - {
      at: 2258697us,
      for: 544941us,
      network: { latency: { distribution: exponential, minimum: 5ms, mean: 50ms } },
    }
  - { at: 2003234us, for: 800404us, disk-full: { target: follower } }
  - {
      at: 2293695us,
      for: 509943us,
      partition: { shape: random-pair, types: [ReadIndex, ReadIndexReply], clients: true },
    }
  - { at: 2190689us, for: 612949us, clock-freeze: {} }
  - { at: 3746740us, wipe: { rejoin: 1198025us } }
  - { at: 3585849us, for: 557881us, network: { capacity: 1 } }
  - { at: 5217504us, add: { role: voter } }
  - { at: 5758753us, crash: { when: unapplied, within: 10s, restart: 200ms } }
  - { at: 5365992us, for: 1335843us, stranded: { count: 100, stall: 2s } }
  - { at: 5262518us, for: 800334us, disk-slow: { target: follower, factor: 100 } }
  - { at: 8926424us, for: 982604us, stranded: { with: change, count: 5, stall: 2s } }
  - { at: 8287540us, for: 2863999us, pause: { target: leader } }
  - { at: 8247191us, record-rot: { restart: 27861us } }
  - {
      at: 9165397us,
      for: 1300447us,
      partition: { shape: minority-third, direction: inbound, clients: true },
    }
  - { at: 12701799us, short-read: { restart: 379174us } }
  - { at: 12708855us, for: 1170014us, partition: { shape: clients-cut-off } }
  - { at: 15286741us, replace: { target: follower } }
  - { at: 15255254us, remove: { target: leader } }
  - { at: 15290529us, for: 3709542us, partition: { shape: minority-third } }
  - {
      at: 16406606us,
      mistaken-request: { target: random, request: move a member to another data directory },
    }
  - { at: 16585388us, remove: {} }
  - { at: 18496670us, crash: { when: candidate, restart: 500ms } }
  - { at: 18571741us, crash: { disk: kept, when: persist-pending, restart: 1ms } }
  - { at: 18537239us, demote: {} }
  - { at: 20298666us, for: 1648738us, partition: { shape: isolate, target: random } }
  - { at: 19850787us, bit-rot: { target: leader, restart: 788691us } }
  - {
      at: 21824069us,
      interrupt-joint:
        { add: [new], remove: [leader, follower], when: committed, restart: 175826us },
    }
