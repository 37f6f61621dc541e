# Found by swarm seed 13602 (L3). Beside a heartbeat of 1379 ms stood an election timeout of 1381
# ms, and the healed network still took up to 58 ms, a share of the timeouts' span alone: a
# heartbeat that came later than the one before it was too late, and a leader was deposed though
# nothing was wrong. No core can help it (the timing requirement, section 5.6). The demand was
# wrong: what the timeouts leave is shared by clocks, network and turns (sim/src/raft/timing.ts).
# Here a follower has to draw one of the shortest timeouts: before, 9 of 1,000 seeds failed (the
# first is 14), now none.
name: late beside tight timeouts
story: The heartbeat is nearly as long as the election timeout, and messages take their time. Once they take no more than the timeouts leave, a leader stays.
cluster:
  {
    voters: 7,
    turn: 20ms,
    raft: { preVote: false, heartbeatInterval: 200, electionTimeout: [202, 402] },
  }
workload: { kind: none, for: 3s }
bytes: true
faults:
  - { at: 2980ms, campaign: n1 }
