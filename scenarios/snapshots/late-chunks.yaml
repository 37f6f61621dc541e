# Members repeatedly fall behind. Each snapshot fits in one chunk, and the network duplicates and
# delays messages. A late copy of a snapshot must not roll back a follower that has moved on.
name: late chunks
story: Snapshots arrive twice and late. They must not replace newer entries.
cluster: { voters: 3, snapshot: { everyEntries: 3, keep: 0 } }
network: { latency: 2ms, duplicate: 30%, reorder: 30%, reorderWindow: 100ms }
workload:
  { kind: kv, clients: 8, rate: 150, keys: 5, mix: { put: 1, get: 0 }, timeout: 300ms, for: 12s }
faults:
  - { at: 2000ms, partition: { around: n3 }, for: 500ms }
  - { at: 2900ms, partition: { around: n2 }, for: 500ms }
  - { at: 3800ms, partition: { around: n1 }, for: 500ms }
  - { at: 4700ms, partition: { around: n3 }, for: 500ms }
  - { at: 5600ms, partition: { around: n2 }, for: 500ms }
  - { at: 6500ms, partition: { around: n1 }, for: 500ms }
  - { at: 7400ms, partition: { around: n3 }, for: 500ms }
  - { at: 8300ms, partition: { around: n2 }, for: 500ms }
  - { at: 9200ms, partition: { around: n1 }, for: 500ms }
  - { at: 10100ms, partition: { around: n3 }, for: 500ms }
