# The core repeats chunks for as long as a follower is down. That is no interest in the snapshot,
# so the leader must delete it once it has a newer one (L10).
name: snapshot for a dead follower
story: A leader keeps no old snapshot for a follower that stays down.
seeds: [1]
cluster:
  {
    voters: 3,
    snapshot: { everyEntries: 30, keep: 0, storedBytes: 0 },
    raft: { maxInflightMessages: 16 },
  }
workload: { clients: 1, rate: 5, for: 12s }
steady: writes
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, crash: n3, for: 11500ms }
