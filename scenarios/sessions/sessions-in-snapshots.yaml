# Followers that fell behind get a snapshot instead of the log, and then lead. The snapshot must
# contain the session table, or the new leader would execute answered commands again.
name: sessions in snapshots
story: A member restored from a snapshot remembers which commands were executed, and their results.
cluster: { voters: 3, snapshot: { everyEntries: 5, keep: 0 } }
workload:
  {
    kind: kv,
    clients: 6,
    rate: 60,
    keys: 2,
    mix: { get: 2, cas: 5, put: 3 },
    duplicates: 30%,
    timeout: 400ms,
    retries: 20,
    for: 18s,
  }
faults:
  - { at: 2s, partition: { around: n3 }, for: 1500ms }
  - { at: 3500ms, clients-cut: all, direction: outbound, for: 700ms }
  - { at: 4s, transfer: n3 }
  - { at: 7s, partition: { around: n2 }, for: 1500ms }
  - { at: 8500ms, clients-cut: all, direction: outbound, for: 700ms }
  - { at: 9s, transfer: n2 }
  - { at: 13s, crash-all: { disk: torn, restart: 200ms } }
