# One value takes each link four seconds, and the heartbeats wait behind it. With the shipped
# timeouts, only its moving bytes can tell the members that their leader and followers are alive.
name: large value
story: A value takes the links twice the longest election timeout. It is stored, and no election begins.
cluster: { voters: 3, raft: { electionTimeout: [1000, 2000], heartbeatInterval: 200 } }
network: { latency: 40ms, bandwidth: 500kbit/s }
workload: { clients: 2, rate: 3, largeValues: [250000], timeout: 1s, retries: 100, for: 25s }
