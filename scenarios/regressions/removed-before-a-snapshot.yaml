# The removal cannot be committed without a member that needs a snapshot, so the operator must not
# stop the removed member yet. Without PreVote and CheckQuorum that one campaigns about every election
# timeout. The receiver of the snapshot, which does not know of the removal, must not pass its terms
# on to the leader (L2).
name: removed before a snapshot
story: A voter whose removal is not committed keeps campaigning, while the voter that could commit it gets a long snapshot.
seeds: [22, 35]
cluster:
  {
    voters: 5,
    raft: { preVote: false, checkQuorum: false, maxInflightMessages: 1, snapshotChunkBytes: 32 },
    snapshot: { everyEntries: 20, keep: 0 },
  }
workload: { kind: kv, clients: 6, rate: 80, for: 2s, keys: 40, valueBytes: 400 }
faults:
  - { at: 0s, campaign: n2 }
  - { at: 300ms, crash: n5 }
  - { at: 1700ms, crash: n4 }
  - { at: 1700ms, remove: n1 }
