# A slow disk makes the restore of a restarted follower last, while the leader hands over to it.
name: restoring successor
story: The leader offers the lead to a member that is still loading its snapshot. That member declines, and the cluster goes on serving.
cluster: { voters: 3, snapshot: { everyEntries: 20, keep: 100 }, raft: { snapshotChunkBytes: 64 } }
workload: { kind: kv, clients: 4, rate: 60, keys: 100, for: 3s }
faults:
  - { at: 1900ms, disk-slow: n2, factor: 20, for: 1s }
  - { at: 1900ms, transfer: n1 }
  - { at: 2s, crash: n2, restart: 10ms }
  - { at: 2050ms, transfer: n2 }
