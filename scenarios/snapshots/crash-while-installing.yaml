# Like behind-the-snapshot, but the follower crashes while it is behind, and the leader while it is
# sending. A partial snapshot must never be taken for a complete one, and the next leader may
# continue the transfer.
name: crash while installing
story: Snapshots are interrupted by crashes on either side. None is installed in part.
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 }, raft: { snapshotChunkBytes: 64 } }
network: { latency: 10ms }
workload: { kind: kv, clients: 5, rate: 60, keys: 30, valueBytes: 64, for: 20s }
faults:
  - { at: 2s, partition: { around: n3 }, for: 2s }
  - { at: 4s, crash: n3, when: behind-snapshot, disk: torn, restart: 300ms }
  - { at: 8s, partition: { around: n2 }, for: 2s }
  - { at: 10050ms, crash: leader, restart: 1s }
  - { at: 14s, partition: { around: n1 }, for: 2s }
  - { at: 16030ms, crash: n1, disk: torn, restart: 200ms }
  - { at: 16100ms, pause: leader, for: 500ms }
