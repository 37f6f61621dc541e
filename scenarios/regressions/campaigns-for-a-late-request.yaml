# A voter with an older log and term asks for the vote of a member that it needs, which therefore
# campaigns at once. That member's new deadline must not count as postponing its election (S26).
name: campaigns for a late request
story: A member that starts an election does not count as postponing it.
seeds: [4551]
cluster:
  {
    learners: 1,
    raft:
      {
        leaseReads: true,
        maxInflightMessages: 2,
        maxInflightBytes: 65536,
        maxAppendEntries: 5,
        maxAppendBytes: 8192,
        maxEntryBytes: 1024,
        maxUncommittedBytes: 65536,
        maxLogBytes: 4096,
        snapshotChunkBytes: 32,
        autoPromote: true,
        transferTimeout: 208,
        electionTimeout: [58, 104],
        clockDriftBound: 0%,
      },
    mixed: [{ level: 2 }],
    snapshot: { everyEntries: 50, keep: 20, storedBytes: 1000 },
    turn: 100us,
  }
network:
  {
    latency: { distribution: bimodal, minimum: 250us, mean: 1ms },
    drop: 30%,
    duplicate: 1%,
    truncate: 5372ppm,
  }
disk: { crash: { kept: 3, dropped: 1, torn: 3 } }
clocks:
  {
    n1: { offset: 1469755us },
    n2: { offset: 1246609us },
    n3: { offset: 1435168us },
    n4: { offset: 897164us },
    n5: { offset: 2608249us },
    n6: { offset: 1363404us },
  }
workload:
  {
    keys: 1,
    skew: 30%,
    mix: { get: 1, put: 5, cas: 1, delete: 1, batch: 2 },
    reads: { linearizable: 1, lease: 1, stale: 1 },
    valueBytes: 8,
    timeout: 2008ms,
    visitors: 0%,
    strangers: 0%,
    newcomers: 30%,
    watchers: 0%,
    sessionTimeout: 10s,
    clients: 6,
    rate: 51,
    for: 24148ms,
  }
liveness: false
faults:
  - { at: 1123224us, crash: { when: persist-pending, restart: 1s } }
  - { at: 1442132us, for: 907844us, partition: { direction: outbound, clients: true } }
  - { id: 3, at: 863811us, remove: { target: leader } }
  - { id: 4, at: 3726896us, for: 2593495us, slow: { target: leader, delay: 10ms } }
  - { id: 5, at: 3828450us, crash-all: { disk: dropped, restart: 923103us, spread: 657528us } }
  - { id: 7, at: 7100132us, wipe: { target: follower, rejoin: 1341411us } }
  - { id: 8, at: 7206313us, for: 656888us, partition: { shape: random-pair } }
  - { id: 9, at: 8702414us, for: 903538us, clog: { to: leader } }
  - { id: 10, at: 8643479us, backup: { target: follower } }
  - { id: 11, at: 10813320us, for: 2710280us, partition: { shape: half, direction: inbound } }
  - {
      id: 14,
      at: 13651136us,
      for: 1200442us,
      partition: { shape: majorities-ring, direction: outbound },
    }
  - {
      id: 18,
      at: 16654314us,
      crash: { target: follower, disk: torn, when: persist-pending, restart: 200ms },
    }
  - { id: 19, at: 16840468us, replace: { target: follower } }
  - {
      id: 20,
      at: 20525792us,
      for: 1971219us,
      partition: { shape: clients-cut-off, direction: inbound },
    }
  - { id: 21, at: 20941526us, demote: {} }
