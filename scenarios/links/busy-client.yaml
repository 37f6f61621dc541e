# While a large entry goes to the followers, every later write waits. A client with many callers
# soon has as many requests open as its member allows, and must still be able to probe that member.
name: busy client
story: A client's requests pile up behind a large entry. It stays with its leader, and repeats nothing.
cluster: { voters: 3, raft: { electionTimeout: [1000, 2000], heartbeatInterval: 200 } }
network: { latency: 10ms, bandwidth: 500kbit/s }
workload:
  clients: 24
  callers: 24
  rate: 12
  mix: { get: 1 }
  largeValues: [400000]
  timeout: 1s
  retries: 100
  for: 45s
