# Each member is asked for a snapshot while its disk is full, so the snapshot fails. It must take
# the next one after the usual number of entries, or its log would grow without bound.
name: no room for a snapshot
story: A snapshot fails on a full disk. Once there is room again, snapshots go on as usual.
cluster: { voters: 3, state: memory, snapshot: { everyEntries: 20, keep: 50 } }
workload: { kind: kv, clients: 4, rate: 60, mix: { get: 0, put: 1 }, for: 5s }
faults:
  - { at: 1s, disk-full: n1, for: 100ms }
  - { at: 1010ms, snapshot: n1 }
  - { at: 1500ms, disk-full: n2, for: 100ms }
  - { at: 1510ms, snapshot: n2 }
  - { at: 2s, disk-full: n3, for: 100ms }
  - { at: 2010ms, snapshot: n3 }
