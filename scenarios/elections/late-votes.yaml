# n2 and n3 vote for n1, but their answers are held. n1 stands again, unheard, and n3 wins that
# term. Then the old votes arrive. If n1 counted them, the term would have two leaders.
name: late votes
story: Votes reach a candidate when it already stands in the next term. They must not count.
cluster:
  voters: 3
  raft:
    { electionTimeout: [1000, 600000], heartbeatInterval: 100, preVote: false, checkQuorum: false }
network: { latency: 5ms }
disk: { fsync: 500us }
workload: { kind: kv, clients: 2, rate: 20, for: 3s }
liveness: false
faults:
  - { at: 1150ms, hold: n1, direction: inbound, for: 350ms }
  - { at: 1200ms, campaign: n1 }
  - { at: 1250ms, partition: { from: n1 }, for: 200ms }
  - { at: 1300ms, campaign: n1 }
  - { at: 1350ms, campaign: n3 }
