# The write that repairs the log survives the crash, although it never completed. S11 must see at
# the next boot that nothing is missing.
name: repair kept by a crash
story: A member on an old copy of its disk crashes while it writes the entries that it had lost.
seeds: [release-0.6.0/2907]
cluster:
  {
    voters: 3,
    raft: { leaseReads: true },
    mixed:
      [
        { leaseReads: true, electionTimeout: [200, 400] },
        { leaseReads: true, electionTimeout: [400, 800] },
        { leaseReads: true, electionTimeout: [800, 1600] },
      ],
  }
network: { asymmetry: 4862068ppm, duplicate: 3% }
workload:
  {
    kind: ring,
    keys: 30,
    mix: { get: 8, put: 1, cas: 1, delete: 1, batch: 1, increment: 3 },
    reads: { linearizable: 4, lease: 5, stale: 1 },
    timeout: 1019456us,
    readers: 60%,
    newcomers: 30%,
    sessionTimeout: 3s,
    rate: 29,
    for: 3831ms,
  }
blackBox: false
liveness: false
faults:
  - { at: 1628265us, crash: { when: unapplied, within: 10s, restart: 500ms } }
  - { at: 1626946us, for: 2204054us, network: { latency: { minimum: 5ms, mean: 50ms } } }
  - { at: 1465644us, old-copy: { age: 1423309us } }
