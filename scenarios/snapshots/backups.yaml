# A backup is read piece by piece, while the member keeps applying entries or stops.
name: backups
story: Operators back up running members. Each backup restores the state at its index.
cluster: { voters: 3, state: mixed, raft: { snapshotChunkBytes: 64 } }
workload: { kind: kv, clients: 4, rate: 80, for: 18s }
faults:
  - { at: 2s, backup: leader }
  - { at: 4s, backup: { target: follower, pause: 20ms } }
  - { at: 8s, backup: { target: leader, pause: 50ms } }
  - { at: 8100ms, crash: leader, restart: 500ms }
  - { at: 12s, backup: random }
