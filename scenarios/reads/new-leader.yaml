# A new leader has every committed entry, but does not yet know which are committed. It may not
# answer reads (ReadIndex) until it has committed the first entry of its own term.
name: new leader
story: Leaders change often, and clients read immediately. No read may be stale.
cluster: { voters: 5 }
workload: { kind: kv, clients: 12, rate: 150, keys: 2, mix: { get: 6, put: 4 }, for: 14s }
faults:
  - { at: 2s, transfer: follower }
  - { at: 4s, crash: leader, restart: 300ms }
  - { at: 6s, transfer: follower }
  - { at: 6020ms, partition: { from: leader, types: [AppendEntries] }, for: 300ms }
  - { at: 8s, crash: leader, when: uncommitted, restart: 300ms }
  - { at: 10s, pause: leader, for: 600ms }
  # The successor lacks entries when it is named.
  - { at: 11900ms, partition: { from: leader, types: [AppendEntries] }, for: 110ms }
  - { at: 12s, transfer: lagging follower }
