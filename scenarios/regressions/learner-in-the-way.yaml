# n1 is cut off from n2 and n3, and promotes n4; only n1 and n4 know of it. n2 leads next, and
# overwrites that entry in n4's log with its own, which reaches no other member before n2's disk is
# lost. Now n1 needs n4's vote, but n4 must refuse because its log is newer, and by that log n4 is a
# learner. So a learner must campaign when a candidate with an older log asks for its vote (L1).
name: learner in the way
story: A leader overwrites a promotion, and is then lost. The learner with the best log campaigns and hands over, and the cluster continues.
seeds: [6]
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
    unbound: false,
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
