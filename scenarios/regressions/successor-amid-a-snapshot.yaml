# The only voter that answers is receiving a snapshot. The leader hears from it all the time, and
# is still right to refuse a transfer as LAGGING.
name: successor amid a snapshot
story: A leader is asked to hand over while its only responsive follower receives a snapshot. It refuses, and keeps leading.
seeds: [1]
cluster:
  voters: 3
  snapshot: { everyEntries: 10, keep: 0 }
  raft: { snapshotChunkBytes: 2, maxInflightMessages: 1 }
  unbound: false
network: { latency: 1ms }
workload: { kind: kv, clients: 6, rate: 100, for: 2500ms }
faults:
  - { at: 0s, partition: { groups: [[n1, n3], [n2]] }, for: 2s }
  - { at: 2s, partition: { groups: [[n1, n2], [n3]] }, for: 500ms }
  - { at: 2400.99ms, transfer: { to: n2, unnamed: true } }
  - { at: 2401.99ms, transfer: { to: n2, unnamed: true } }
  - { at: 2402.99ms, transfer: { to: n2, unnamed: true } }
  - { at: 2403.99ms, transfer: { to: n2, unnamed: true } }
  - { at: 2404.99ms, transfer: { to: n2, unnamed: true } }
  - { at: 2405.99ms, transfer: { to: n2, unnamed: true } }
