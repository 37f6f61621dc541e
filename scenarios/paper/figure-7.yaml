# Figure 7: "When the leader at the top comes to power, it is possible that any of scenarios (a-f)
# could occur in follower logs." n1 is the leader for term 8; n2 to n7 are the followers a to f: a
# and b miss entries, c and d have more than the leader, e and f have others (f was leader for terms
# 2 and 3, and committed nothing of them). Afterwards all seven logs are one.
name: figure 7
story: The leader of term 8 meets six followers whose logs differ from its own in six ways. In the end all logs are the same.
cluster:
  voters: 7
  raft: { electionTimeout: [2000, 4000], heartbeatInterval: 100, preVote: false }
  logs:
    n1: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6]
    n2: [1, 1, 1, 4, 4, 5, 5, 6, 6]
    n3: [1, 1, 1, 4]
    n4: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]
    n5: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]
    n6: [1, 1, 1, 4, 4, 4, 4]
    n7: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]
  terms: { n1: 7, n2: 7, n3: 7, n4: 7, n5: 7, n6: 7, n7: 7 }
network: { latency: 5ms }
workload: { kind: kv, clients: 3, rate: 20, for: 12s }
faults:
  - { at: 200ms, campaign: n1 }
