# A new leader knows every committed entry but not yet which of them are committed. Until the first
# entry of its own term is, it may not answer reads (ReadIndex before the term's first commit).
name: new leader
story: Leaders change often and readers ask at once. Nobody reads a past that is over.
cluster: { voters: 5 }
workload: { kind: kv, clients: 12, rate: 150, keys: 2, mix: { get: 6, put: 4 }, for: 14s }
faults:
  - { at: 2s, transfer: follower }
  - { at: 4s, crash: leader, restart: 300ms }
  - { at: 6s, transfer: follower }
  - { at: 6020ms, partition: { from: leader, types: [AppendEntries] }, for: 300ms }
  - { at: 8s, crash: leader, when: uncommitted, restart: 300ms }
  - { at: 10s, pause: leader, for: 600ms }
  - { at: 12s, transfer: lagging follower }
