# The first input of a restarted follower is a part of a message, and it knows no leader yet. It
# must send receipts, and must not take the sender for its leader.
name: restart in a message
story: Followers restart while large messages arrive. Their election timers ignore those bytes.
cluster: { voters: 3, raft: { electionTimeout: [1000, 2000], heartbeatInterval: 200 } }
network: { latency: 5ms, bandwidth: 1Mbit/s }
workload:
  { clients: 2, callers: 1, rate: 4, valueBytes: 100000, mix: { put: 1 }, timeout: 3s, for: 8s }
faults:
  - { at: 3s, every: 900ms, times: 5, crash: follower, restart: 5ms }
