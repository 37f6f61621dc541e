# The follower's answers to its leader wait behind the value that it forwards. With two voters, the
# leader has no quorum without them.
name: forwarded value
story: A follower forwards a value that takes five seconds. The leader stays, and the value is sent once.
cluster:
  voters: 2
  raft: { electionTimeout: [1000, 2000], heartbeatInterval: 200, forwardProposals: true }
network: { latency: 10ms, bandwidth: 400kbit/s }
workload:
  {
    clients: 4,
    callers: 1,
    sticky: 100%,
    rate: 6,
    largeValues: [1, 250000, 1, 250000],
    timeout: 1s,
    retries: 100,
    for: 35s,
  }
