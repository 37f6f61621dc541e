# A member grants its vote, and loses power while the vote is being written. If it sent the vote
# before that was durable, it could vote again in the same term after its restart, and two leaders
# would share a term (S1, S10).
name: vote and forget
story: Members crash while they vote, and campaigns continue. No member may vote twice in a term.
cluster: { voters: 3, raft: { preVote: false, electionTimeout: [150, 200] } }
disk: { fsync: 10ms, crash: { kept: 0, dropped: 1, torn: 0 } }
workload: { kind: kv, clients: 3, rate: 40, for: 14s }
faults:
  - { at: 2s, partition: isolate-leader, for: 2s }
  - { at: 2100ms, crash: follower, when: persist-pending, disk: dropped, restart: 1ms }
  - { at: 2150ms, campaign: n1 }
  - { at: 2150ms, campaign: n2 }
  - { at: 2155ms, campaign: n3 }
  - { at: 2170ms, crash: n1, when: persist-pending, within: 200ms, disk: dropped, restart: 1ms }
  - { at: 2170ms, crash: n2, when: persist-pending, within: 200ms, disk: dropped, restart: 1ms }
  - { at: 2170ms, crash: n3, when: persist-pending, within: 200ms, disk: dropped, restart: 1ms }
  - { at: 6s, crash-all: { disk: dropped, restart: 10ms, spread: 20ms } }
  - { at: 6040ms, campaign: n1 }
  - { at: 6045ms, campaign: n2 }
  - { at: 6050ms, campaign: n3 }
  - { at: 6052ms, crash: n1, when: persist-pending, within: 200ms, disk: dropped, restart: 1ms }
  - { at: 6052ms, crash: n2, when: persist-pending, within: 200ms, disk: dropped, restart: 1ms }
  - { at: 6052ms, crash: n3, when: persist-pending, within: 200ms, disk: dropped, restart: 1ms }
  - { at: 9s, crash: leader, disk: dropped, restart: 100ms }
  - { at: 9s, crash: leader, when: candidate, within: 1s, disk: dropped, restart: 1ms }
