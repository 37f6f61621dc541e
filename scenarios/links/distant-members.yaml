# Other scenarios have timeouts that fit their latency. These are the shipped ones, and every round
# trip is longer than the time after which a client suspects a member.
name: distant members
story: Every round trip takes 750 ms. All operations succeed, and no election begins.
cluster: { voters: 3, raft: { electionTimeout: [1000, 2000], heartbeatInterval: 200 } }
network: { latency: 375ms, bandwidth: 20Mbit/s }
workload: { clients: 3, rate: 3, timeout: 1s, retries: 100, for: 25s }
