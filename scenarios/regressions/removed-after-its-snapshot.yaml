# n4 gets a snapshot while a transfer keeps the leader in a joint configuration. The transfer times
# out during a pause, and the leader removes n4 in the step that handles n4's answer. S22 must not
# demand that n4 receives this entry.
name: removed after its snapshot
story: A removed member is sent nothing more.
seeds: [9]
cluster:
  {
    voters: 4,
    snapshot: { keep: 0, storedBytes: 0 },
    raft: { transferTimeout: 600 },
    unbound: false,
  }
network: { latency: { minimum: 5ms, mean: 15ms } }
workload: { kind: none, for: 2s }
liveness: false
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 200ms, crash: n4, restart: 1100ms }
  - { at: 1s, joint-change: { remove: [n4] } }
  - { at: 1s, partition: { into: n2, types: [TimeoutNow] }, for: 1s }
  - { at: 1002ms, transfer: n2 }
  - { at: 1200ms, snapshot: n1 }
  - { at: 1440ms, pause: n1, for: 170ms }
