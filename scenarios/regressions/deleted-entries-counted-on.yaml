# A member's own snapshot must not list entries as stored that a received snapshot has deleted. As a
# leader it would fail to read them, and abandon its stored log (S8).
name: deleted entries counted on
story: A member takes a snapshot right after it has received one.
seeds: [44~7]
cluster:
  {
    voters: 7,
    learners: 1,
    raft: { leaseReads: true, maxInflightBytes: 64, maxUncommittedBytes: 256 },
    mixed:
      [
        { leaseReads: true, electionTimeout: [150, 300] },
        { leaseReads: false, electionTimeout: [600, 1200] },
        { leaseReads: true, electionTimeout: [600, 1200] },
      ],
    snapshot: { everyEntries: 2, keep: 1, storedBytes: 20000 },
    state: disk,
    unbound: true,
    priorities: { n1: 1, n2: 1, n3: 2, n5: 2, n6: 2, n7: 1, n8: 1 },
    turn: 0,
  }
network:
  {
    latency: { distribution: exponential, minimum: 125us, mean: 1ms },
    asymmetry: 2463959ppm,
    drop: 3%,
    reorder: 1%,
    reorderWindow: 2ms,
  }
disk: { write: { minimum: 400us, mean: 2ms } }
clocks: { n6: { offset: 4644150us }, n7: { offset: 914920us }, n8: { offset: 2336688us } }
workload:
  {
    keys: 30,
    mix: { get: 1, put: 6, cas: 3, delete: 2, batch: 2, any: 1 },
    reads: { linearizable: 1, lease: 2 },
    valueBytes: 1,
    timeout: 219712us,
    retries: 20,
    duplicates: 191903ppm,
    sessionless: 183652ppm,
    visitors: 0%,
    strangers: 0%,
    clients: 10,
    rate: 28,
    for: 4973ms,
  }
blackBox: false
liveness: false
faults:
  - { id: 1, at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { id: 8, at: 2583215us, for: 1548336us, stranded: { with: change, count: 20 } }
