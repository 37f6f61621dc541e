# The liveness phase begins during a joint change that removes one of the healed members. That
# member never receives the final entry, and without PreVote and CheckQuorum it campaigns about
# every election timeout (dissertation 4.2.3). A new member whose snapshot takes longer does not know
# of the removal. It must not pass those terms on to the leader, or it would never finish (L2, L5).
name: removed and not told
story: A joint change ends after healing, and the removed member keeps campaigning. The new member catches up all the same.
seeds: [1, 3]
cluster:
  {
    voters: 4,
    raft:
      {
        preVote: false,
        checkQuorum: false,
        heartbeatInterval: 50,
        electionTimeout: [300, 600],
        maxInflightMessages: 1,
        snapshotChunkBytes: 32,
      },
    snapshot: { everyEntries: 20 },
  }
workload: { kind: kv, clients: 6, rate: 80, for: 6s, keys: 40, valueBytes: 400 }
faults:
  - { at: 100ms, campaign: n2 }
  - { at: 5900ms, joint-change: { add: [n5], remove: [n1, n4], leave: 10s } }
