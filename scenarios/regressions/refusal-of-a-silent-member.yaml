# A client gives up on a slow member, and gets its refusal before it has asked another one. The
# client ignores that refusal, so S25 must not count it.
name: refusal of a silent member
story: Only a refusal that the client still waits for counts.
seeds: [38]
cluster:
  { voters: 3, raft: { maxEntryBytes: 64, forwardProposals: false }, turn: 0, unbound: false }
workload:
  {
    kind: register,
    clients: 4,
    rate: 20,
    valueBytes: 100,
    mix: { put: 1 },
    timeout: 50ms,
    retries: 80,
    for: 5s,
  }
liveness: false
faults:
  - {
      at: 600ms,
      network: { latency: { distribution: exponential, minimum: 20ms, mean: 100ms } },
      for: 4s,
    }
