# A member loses its snapshot, and starts with that snapshot's configuration instead of the initial
# one. It receives the log from index 1. A snapshot before the first membership change must not
# record the borrowed configuration.
name: borrowed configuration in a snapshot
story: A member takes no snapshot before it knows which configuration was in force there.
seeds: [1, 2, 3]
cluster:
  {
    voters: 3,
    state: memory,
    snapshot: { everyEntries: 1000, keep: 0 },
    raft: { maxAppendEntries: 1, maxInflightMessages: 1 },
    unbound: false,
  }
network: { latency: 5ms }
bytes: true
workload: { kind: register, clients: 2, rate: 40, mix: { put: 1 }, for: 3s }
liveness: false
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 1500ms, add: { role: voter } }
  - { at: 1800ms, snapshot: n3 }
  - { at: 2200ms, lost-store: n3, store: snapshot, restart: 50ms }
  - { at: 2500ms, snapshot: n3 }
