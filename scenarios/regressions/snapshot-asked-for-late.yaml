# A member must not count entries that were overwritten since as left over from its last compaction.
# It would ask for the next snapshot too late (S22).
#
# Seeds: 44~9
name: snapshot asked for late
story: A member compacts a log with many uncommitted entries, which the next leader overwrites.
cluster:
  {
    voters: 6,
    learners: 1,
    raft: { maxLogBytes: 4096, autoPromote: true },
    mixed:
      [
        { leaseReads: true, electionTimeout: [150, 300] },
        { leaseReads: false, electionTimeout: [600, 1200] },
        { leaseReads: true, electionTimeout: [600, 1200] },
      ],
    snapshot: { everyEntries: 2, storedBytes: 20000 },
    unbound: true,
    priorities: { n1: 1, n2: 1, n3: 2, n5: 2, n6: 2, n7: 1 },
  }
disk: { fsync: { minimum: 4ms, mean: 20ms } }
workload: { keys: 30, mix: { put: 1 }, timeout: 219712us, clients: 1, rate: 14, for: 1806ms }
blackBox: false
liveness: false
faults:
  - { at: 702732us, demote: { target: leader } }
  - { id: 2, at: 400ms, crash: { target: leader, when: elected, restart: 1ms } }
  - { id: 3, at: 441335us, for: 586749us, stranded: { with: change, count: 5 } }
