# Members get one entry at a time, and each write to the log may wait for a large snapshot. The
# drill must lighten its load, or else no learner could keep up with it and be promoted (L8, L9).
name: light load beyond capacity
story: A cluster that writes a large snapshot every five entries is not blamed for being slow.
seeds: [11, 41]
cluster:
  {
    voters: 3,
    raft:
      {
        maxInflightBytes: 64,
        maxAppendBytes: 64,
        electionTimeout: [150, 300],
        heartbeatInterval: 50,
      },
    snapshot: { everyEntries: 5, keep: 20 },
  }
disk: { fsync: { minimum: 1ms, mean: 5ms } }
workload: { clients: 2, rate: 10, keys: 4, mix: { put: 1 }, valueBytes: 40000, for: 2s }
drill: true
