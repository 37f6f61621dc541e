# The heartbeat interval is 50 ms, the election timeout 52 ms, and clocks drift by 5 % either way.
# The leader's 50 ms are then more than 52 ms for a follower, which no Raft can survive (the timing
# requirement, section 5.6). Healing must limit drift to what the timeouts tolerate (L3).
name: clocks apart beside tight timeouts
story: The heartbeat is nearly as long as the election timeout, and the leader's clock is slow. Once drift is within what the timeouts tolerate, the leader must be stable.
seeds: [6]
cluster: { voters: 2, raft: { preVote: false, electionTimeout: [52, 53], clockDriftBound: 5% } }
clocks: { n1: { drift: -5% }, n2: { drift: 5% } }
workload: { kind: none, for: 3s }
bytes: true
faults:
  - { at: 2980ms, campaign: n1 }
