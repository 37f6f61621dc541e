# The target had the whole log when it acknowledged it. S12 must not blame the old leader for what
# a later one has overwritten since.
name: transfer by a deposed leader
story: A leader that does not know of its successor hands over to a member whose log that successor has cut.
seeds: [release-0.6.0/2651]
cluster:
  {
    learners: 1,
    raft:
      {
        checkQuorum: false,
        maxInflightMessages: 2,
        maxAppendBytes: 64,
        snapshotChunkBytes: 256,
        forwardProposals: true,
        clockDriftBound: 5000ppm,
      },
    mixed:
      [
        { leaseReads: false, electionTimeout: [150, 300] },
        { level: 1, leaseReads: false, electionTimeout: [150, 300] },
        { leaseReads: false, electionTimeout: [150, 300] },
      ],
    snapshot: { everyEntries: 15, keep: 0, storedBytes: 20000 },
    priorities: { n1: 2, n2: 2, n3: 1, n4: 2, n5: 2, n6: 1 },
  }
network:
  {
    latency: { minimum: 1ms, mean: 5ms },
    asymmetry: 2263580ppm,
    drop: 1%,
    corrupt: 5299ppm,
    truncate: 2433ppm,
  }
disk: { fsync: { minimum: 1ms, mean: 5ms } }
clocks:
  {
    n2: { offset: 596050us, drift: 5000ppm },
    n3: { offset: 2215211us, drift: 5000ppm },
    n5: { offset: 4416529us, drift: 5000ppm },
    n6: { offset: 5254335us, drift: -5000ppm },
  }
workload:
  {
    keys: 30,
    mix: { get: 3, put: 6, delete: 1, any: 2 },
    valueBytes: 32,
    timeout: 500ms,
    duplicates: 212515ppm,
    sessionless: 195631ppm,
    sticky: 30%,
    watchers: 20%,
    clients: 5,
    rate: 25,
    for: 5758ms,
  }
blackBox: false
liveness: false
faults:
  - { at: 2300067us, crash: { target: leader, disk: torn, when: persist-pending, restart: 50ms } }
  - { at: 400ms, interrupt: { work: catch-up, by: overwrite } }
  - { at: 1150ms, interrupt: {} }
  - { at: 1350ms, interrupt: { work: catch-up } }
  - { at: 1900ms, interrupt: { work: catch-up } }
  - { at: 2450ms, interrupt: { by: restart } }
  - { id: 7, at: 3050ms, interrupt: { work: catch-up } }
  - { id: 8, at: 3600ms, interrupt: { by: overwrite } }
  - { id: 9, at: 4s, interrupt: { by: change } }
  - { id: 10, at: 4200ms, interrupt: { by: restart } }
  - { id: 11, at: 4600ms, interrupt: {} }
  - { id: 13, at: 5200ms, interrupt: {} }
  - { id: 14, at: 5400ms, interrupt: { work: transfer } }
  - { id: 15, at: 5600ms, interrupt: { by: overwrite } }
