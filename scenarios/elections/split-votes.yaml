# Election timeouts hardly differ, and operators order several members to campaign at once. Votes
# split and terms rise quickly. Each term has at most one leader (S1), and randomized timeouts must
# eventually elect one (section 5.2).
name: split votes
story: All members campaign at once, several times. No term has two leaders, and one is soon elected.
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
