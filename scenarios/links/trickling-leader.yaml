# The link to one follower falls below the least bandwidth. Its bytes must not keep that follower
# waiting. The other links stay slow enough for receipts, and the leader crashes while they are
# busy.
name: trickling leader
story: A leader's bytes only trickle, and later outlive it. Neither keeps a follower from an election.
cluster: { voters: 3, raft: { heartbeatInterval: 50, electionTimeout: [300, 600] } }
network: { latency: 2ms, bandwidth: 1Mbit/s }
workload:
  { clients: 4, callers: 1, rate: 8, valueBytes: 50000, mix: { put: 1 }, timeout: 2s, for: 8s }
faults:
  - { at: 1s, network: { from: leader, to: follower, bandwidth: 64kbit/s }, for: 2s }
  - { at: 4s, peer-down: { target: leader, alarm: right, to: all, restart: 1s } }
  - { at: 6s, peer-down: { target: leader, alarm: right, to: all, restart: 1s } }
