# Found by swarm seed 30757 (L1). n1 is cut off from n2 and n3, and makes a voter of n4 that only
# the two of them hear of. n2 leads next, takes n4 for a learner still, and overwrites that entry in
# n4's log with its own, which reaches nobody else before n2's disk is lost for good. Three of four
# members are left, and could elect nobody for ever: by its log n1 needs n4's vote, n4's log is the
# later one so that it must refuse, and by that log n4 is a learner, who never stands. The core was
# wrong: a learner that is asked for its vote by somebody with an older log stands itself now
# (packages/core/src/election.ts). Before, every seed failed.
name: learner in the way
story: A promotion is overwritten where it mattered, by a leader that is lost. The learner with the best log stands, hands over, and the cluster goes on.
cluster:
  {
    voters: 3,
    learners: 1,
    raft:
      {
        autoPromote: true,
        preVote: false,
        checkQuorum: false,
        electionTimeout: [1000, 2000],
        heartbeatInterval: 100,
      },
  }
network: { latency: 10ms }
workload: { kind: none, for: 4s }
faults:
  - { at: 0s, partition: { groups: [[n4], [n1, n2, n3]] }, for: 1s }
  - { at: 100ms, campaign: n1 }
  - { at: 1s, partition: { groups: [[n1], [n2, n3]] }, for: 3s }
  - { at: 1s, partition: { groups: [[n2], [n3]], types: [AppendEntries] }, for: 3s }
  - { at: 1600ms, campaign: n2 }
  - { at: 2s, wipe: n2 }
