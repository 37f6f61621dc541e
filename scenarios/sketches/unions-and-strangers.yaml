# Many clients add to, merge and delete HyperLogLogs and Bloom filters while leaders change and
# members restore snapshots. A sketch may deviate from its set within its stated error. It may never
# forget an element, and all members must have the same bytes.
name: unions and strangers
story: Sketches are extended, merged and deleted while leaders change. No sketch may lose an element that was added.
cluster: { voters: 3, snapshot: { everyEntries: 40, keep: 5 } }
workload:
  {
    kind: sketches,
    clients: 6,
    rate: 60,
    keys: 3,
    mix: { get: 3, add: 3, merge: 2, remove: 1 },
    retries: 20,
    duplicates: 10%,
    for: 20s,
  }
faults:
  - { at: 3s, partition: { into: leader, clients: true }, for: 2s }
  - { at: 7s, crash: leader, restart: 800ms }
  - { at: 12s, crash-all: { restart: 500ms } }
  - { at: 16s, transfer: follower }
swarm: [network]
