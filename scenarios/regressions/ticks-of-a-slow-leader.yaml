# The replies to its heartbeats alone keep this leader busy. A real one then sends fewer heartbeats,
# since it has one timer, and so goes on serving (S25).
name: ticks of a slow leader
story: A leader that needs 10 ms for each step still serves its clients.
seeds: [25, 30]
cluster:
  {
    voters: 5,
    raft: { electionTimeout: [150, 300], heartbeatInterval: 50, forwardProposals: false },
    turn: 0,
  }
workload:
  {
    clients: 4,
    rate: 40,
    keys: 5,
    mix: { get: 5, put: 4, cas: 1 },
    timeout: 300ms,
    retries: 20,
    watchers: 50%,
    for: 7200ms,
  }
faults:
  - { at: 1200ms, slow: { target: leader, delay: 10ms }, for: 6s }
