# Found by swarm seed 16794 (L5). The liveness phase began amid a joint change, with a member in its
# core that the change removes. Nobody sends it the entry that ends the change, so it goes on
# campaigning, and where PreVote and CheckQuorum are off it deposes the leader about every election
# timeout, for ever: what the dissertation says of removed servers (section 4.2.3). A newcomer whose
# snapshot needs longer than that never gets it whole, for each leader sends its own. The core does
# what it promises under these knobs; the demand was wrong: operators switch removed servers off,
# which was done for L3 alone (sim/src/raft/liveness.ts).
name: removed and not told
story: A joint change ends once the cluster is healed. Whom it removed is not told, and campaigns on; once the operator switches it off, the newcomer catches up.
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
