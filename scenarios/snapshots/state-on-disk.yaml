# At each start a member chooses to keep its state in memory or in rows on its disk, and moves it
# there. Followers fall behind and get snapshots, which a member with its state on disk writes only
# on demand. Crashes occur while rows, batches and snapshots are being written.
name: state on disk
story: Members of one cluster switch between state on disk and in memory. All have the same state at the same index.
cluster: { voters: 3, state: mixed, snapshot: { everyEntries: 10, keep: 0 } }
workload: { kind: kv, clients: 6, rate: 80, keys: 20, valueBytes: 64, for: 16s }
faults:
  - { at: 2s, partition: { around: n3 }, for: 1s }
  - { at: 4s, crash: n2, when: persist-pending, disk: torn, restart: 500ms }
  - { at: 6s, partition: { around: n1 }, for: 1s }
  - { at: 7200ms, crash: n1, when: behind-snapshot, disk: torn, restart: 300ms }
  - { at: 9s, crash-all: { restart: 200ms } }
  - { at: 12s, crash: leader, disk: dropped, restart: 300ms }
  - { at: 14s, crash: n3, when: persist-pending, disk: torn, restart: 200ms }
