# Found by swarm seed 9672 (L3). Beside a heartbeat of 50 ms stands an election timeout of 52 ms,
# and clocks drift apart by 5 % either way: what the leader's slow clock calls 50 ms its follower's
# fast one calls more than 52, and a leader is deposed though nothing is wrong. No core can help it
# (the timing requirement, section 5.6). The demand was wrong: healed clocks now keep within what
# the timeouts bear (sim/src/raft/nemesis.ts). Before, 22 of 40 seeds failed.
name: clocks apart beside tight timeouts
story: The heartbeat is nearly as long as the election timeout, and the leader's clock is slow. Once clocks keep to what the timeouts bear, a leader stays.
cluster: { voters: 2, raft: { preVote: false, electionTimeout: [52, 53], clockDriftBound: 5% } }
clocks: { n1: { drift: -5% }, n2: { drift: 5% } }
workload: { kind: none, for: 3s }
bytes: true
faults:
  - { at: 2980ms, campaign: n1 }
