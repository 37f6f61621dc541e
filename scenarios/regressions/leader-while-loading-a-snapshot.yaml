# A member appends entries while it still loads the snapshot before them. Its estimate of cluster
# time must not fall back to the time of that snapshot (S24).
name: leader while loading a snapshot
story: Leadership is handed to a member that is still loading a snapshot. Keys must not expire late.
seeds: [hunt-b/864]
cluster:
  {
    learners: 2,
    raft: { leaseReads: true, snapshotChunkBytes: 128, clockDriftBound: 5% },
    snapshot: { everyEntries: 15, keep: 3 },
    turn: 5ms,
    state: disk,
  }
network:
  {
    latency: { distribution: exponential, minimum: 285us, mean: 2ms },
    asymmetry: 2285402ppm,
    corrupt: 8341ppm,
    truncate: 8591ppm,
    capacity: 25,
  }
disk:
  {
    write: { distribution: bimodal, minimum: 20us, mean: 100us },
    fsync: { distribution: bimodal, minimum: 200us, mean: 1ms },
    read: { distribution: bimodal, minimum: 100us, mean: 500us },
    crash: { kept: 3, dropped: 0, torn: 2 },
  }
workload:
  {
    keys: 30,
    mix: { put: 6, cas: 3, any: 2 },
    reads: { linearizable: 4, lease: 5 },
    valueBytes: 32,
    timeout: 236568us,
    retries: 0,
    duplicates: 59479ppm,
    sessionless: 249560ppm,
    visitors: 15%,
    strangers: 5%,
    newcomers: 30%,
    sticky: 50%,
    watchers: 0%,
    clients: 5,
    rate: 31,
    for: 2789ms,
  }
liveness: false
faults:
  - { at: 1004427us, for: 1667422us, stranded: { count: 5 } }
  - { id: 2, at: 1614165us, crash: { when: unapplied, within: 10s, restart: 500ms } }
  - { id: 4, at: 600ms, snapshot: { target: all } }
  - { id: 5, at: 600865us, for: 50ms, disk-full: {} }
  - { id: 7, at: 900ms, snapshot: { target: all } }
  - { id: 8, at: 901263us, for: 50ms, disk-full: {} }
  - {
      id: 9,
      at: 1200ms,
      crash: { target: followers, within: 600ms, restart: 5ms, when: snapshot-sealing },
    }
  - { id: 10, at: 1200ms, snapshot: { target: all } }
  - { id: 11, at: 1500ms, crash: { within: 600ms, restart: 5ms, when: contents-pending } }
  - { id: 12, at: 1500ms, snapshot: { target: all } }
  - { id: 14, at: 1800ms, snapshot: { target: all } }
  - {
      id: 15,
      at: 2100ms,
      crash: { target: followers, within: 600ms, restart: 5ms, when: contents-pending },
    }
  - { id: 16, at: 2100ms, interrupt: { work: catch-up } }
  - { id: 18, at: 2400ms, snapshot: { target: all } }
  - { id: 19, at: 2402606us, for: 50ms, disk-full: {} }
