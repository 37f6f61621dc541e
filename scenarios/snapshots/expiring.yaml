# Most keys expire, some written again before they do, and members are restored from snapshots all
# the time. What a restored member holds in memory lies there in another order than with those that
# were there from the beginning; what expires, and when, must be the same.
name: expiring
story: Keys expire on members with different pasts. The same are gone everywhere, at the same index.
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
