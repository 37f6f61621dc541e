# No member has better links than the leader, so a new leader does not help. Each may try once.
name: overloaded cluster
story: The writes are too much for every link. Each member hands over at most once, and writes go on.
cluster: { voters: 3 }
network: { bandwidth: 600kbit/s }
workload:
  { clients: 12, callers: 1, rate: 30, valueBytes: 11000, mix: { put: 1 }, timeout: 1s, for: 8s }
