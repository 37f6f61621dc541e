# The leader needs more than an election timeout to answer a follower's request for a read index.
# A read that arrives meanwhile must not wait for that answer before it gets a request of its own,
# or it expires at every attempt (S25).
name: reads behind a slow request
story: Messages to the leader are slow, and a client sends several reads to a follower at once. Each read must succeed in time.
seeds: [21, 50]
cluster:
  {
    voters: 3,
    raft:
      {
        electionTimeout: [150, 300],
        heartbeatInterval: 50,
        forwardProposals: false,
        leaseReads: true,
      },
    turn: 0,
    unbound: false,
  }
network: { latency: 3ms }
workload:
  {
    clients: 4,
    callers: 4,
    rate: 40,
    mix: { get: 1, put: 1 },
    watchers: 50%,
    timeout: 300ms,
    retries: 20,
    for: 7s,
  }
faults:
  - {
      at: 1s,
      for: 6s,
      network:
        { from: n1, to: leader, latency: { distribution: uniform, minimum: 150ms, mean: 150ms } },
    }
  - {
      at: 1s,
      for: 6s,
      network:
        { from: n2, to: leader, latency: { distribution: uniform, minimum: 150ms, mean: 150ms } },
    }
  - {
      at: 1s,
      for: 6s,
      network:
        { from: n3, to: leader, latency: { distribution: uniform, minimum: 150ms, mean: 150ms } },
    }
