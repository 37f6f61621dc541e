# Most keys expire, some after being rewritten, and members are often restored from snapshots. A
# restored member holds its keys in a different order in memory, but must expire the same keys at
# the same index.
name: expiring
story: Keys expire on members that were restored at different times. The same keys expire everywhere, at the same index.
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 } }
workload:
  {
    kind: kv,
    clients: 6,
    rate: 80,
    keys: 12,
    mix: { get: 1, put: 1, expire: 8 },
    timeout: 300ms,
    for: 14s,
  }
faults:
  - { at: 2s, partition: { around: n3 }, for: 1s }
  - { at: 4s, crash: n2, restart: 500ms }
  - { at: 6s, partition: { around: n1 }, for: 1s }
  - { at: 8s, crash-all: { restart: 200ms } }
  - { at: 11s, partition: { around: n2 }, for: 1s }
