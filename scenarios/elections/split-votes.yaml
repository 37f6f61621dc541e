# Election timeouts that hardly differ, and operators who order several members to campaign at the
# same instant: votes split, terms race upward, at most one leader in each (S1), and in the end
# there is one (section 5.2's randomized timeouts).
name: split votes
story: Everybody campaigns at once, several times. There is never a second leader in a term, and soon there is one.
cluster: { voters: 5, raft: { preVote: false, electionTimeout: [150, 165] } }
network: { latency: 10ms }
workload: { kind: kv, clients: 4, rate: 50, for: 14s }
faults:
  - { at: 2s, crash: leader, restart: 300ms }
  - { at: 2100ms, campaign: n1 }
  - { at: 2100ms, campaign: n2 }
  - { at: 2100ms, campaign: n3 }
  - { at: 2100ms, campaign: n4 }
  - { at: 2100ms, campaign: n5 }
  - { at: 5s, campaign: n2 }
  - { at: 5s, campaign: n4 }
  - { at: 8s, pause: leader, for: 600ms }
  - { at: 8100ms, campaign: n1 }
  - { at: 8100ms, campaign: n3 }
  - { at: 8100ms, campaign: n5 }
