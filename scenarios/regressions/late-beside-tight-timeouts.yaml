# The heartbeat interval is only slightly shorter than the election timeout, so a heartbeat that is
# slower than the previous one deposes the leader (the timing requirement, section 5.6). Healing
# must divide that margin among clocks, network and turns (L3). This matters only if a follower
# draws one of the shortest timeouts.
name: late beside tight timeouts
story: The heartbeat is nearly as long as the election timeout, and messages are slow. Once latency is within the margin of the timeouts, the leader must be stable.
seeds: [26]
cluster:
  voters: 9
  turn: 20ms
  raft: { preVote: false, heartbeatInterval: 200, electionTimeout: [202, 602] }
network: { latency: { distribution: uniform, minimum: 100us, mean: 40ms } }
workload: { kind: none, for: 1s }
