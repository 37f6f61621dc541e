# A member loses its snapshot, and starts with that snapshot's configuration instead of the initial
# one. It receives the log from index 1. A snapshot before the first membership change must not
# record the borrowed configuration.
#
# Seeds: 5869
name: borrowed configuration in a snapshot
story: A member takes no snapshot before it knows which configuration was in force there.
cluster:
  {
    voters: 3,
    learners: 2,
    raft:
      {
        leaseReads: true,
        maxAppendEntries: 2,
        maxAppendBytes: 64,
        transferTimeout: 276,
        electionTimeout: [100, 138],
      },
    snapshot: { everyEntries: 200 },
    turn: 20ms,
    state: disk,
    priorities: { n1: 1, n4: 2 },
  }
network: { asymmetry: 1795489ppm, corrupt: 7805ppm }
disk: { crash: { kept: 2, dropped: 0, torn: 1 } }
clocks:
  {
    n1: { drift: 1000ppm },
    n2: { drift: -1000ppm },
    n3: { drift: 717ppm },
    n4: { drift: 1000ppm },
    n5: { drift: -967ppm },
  }
workload:
  {
    keys: 1,
    skew: 80%,
    mix: { get: 6, put: 1, cas: 2, delete: 2, expire: 1, batch: 2, any: 4 },
    reads: { linearizable: 2, lease: 3 },
    valueBytes: 64,
    timeout: 2043096us,
    retries: 20,
    readers: 30%,
    visitors: 15%,
    strangers: 5%,
    newcomers: 30%,
    watchers: 20%,
    sessionTimeout: 3s,
    clients: 10,
    rate: 58,
    for: 20377ms,
  }
liveness: false
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { at: 2078341us, snapshot: { target: follower } }
  - { at: 2142779us, disk-error: { restart: 125243us } }
  - { at: 2156554us, crash: { disk: dropped, when: persist-pending, restart: 50ms } }
  - { at: 3902264us, crash: { target: leader, when: joint, within: 10s, restart: 1ms } }
  - { at: 4341450us, stale-read: {} }
  - { at: 4319756us, short-read: { restart: 1498641us } }
  - { at: 6954418us, for: 519780us, slow: { delay: 10ms } }
  - { at: 6628987us, for: 534285us, clients-cut: { target: random, direction: outbound } }
  - { at: 6729644us, mistaken-request: { request: remove the only voter } }
  - { at: 8119246us, for: 704555us, network: { corrupt: 41116ppm } }
  - { at: 8097555us, for: 1262294us, partition: { shape: clients-cut-off } }
  - { at: 8233110us, amnesia: { target: leader } }
  - { at: 10208645us, old-copy: { age: 1249957us } }
  - {
      at: 11343072us,
      interrupt-joint:
        { add: [new, new], remove: [leader, follower], when: committed, restart: 1062047us },
    }
  - { at: 10463217us, concurrent-changes: {} }
  - { at: 15069623us, for: 1173573us, partition: { shape: majorities-ring } }
  - { at: 14074770us, peer-down: { to: majority, within: 2ms, restart: 697155us } }
  - { at: 14077196us, state-rot: { settle: 185880us, restart: 167060us } }
  - { at: 14256795us, crash: { target: follower, when: unapplied, within: 10s, restart: 50ms } }
  - { at: 17970039us, for: 1489567us, clock-freeze: { target: leader } }
  - { at: 17733462us, for: 2151731us, swizzle: { fraction: 295490ppm, spread: 258092us } }
