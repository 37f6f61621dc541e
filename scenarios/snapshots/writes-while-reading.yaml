# Disks are slow, so a follower reads its snapshot for a second or more. So much is written
# meanwhile that the waiting entries leave its memory, and are read back from its disk; some members
# crash before that.
name: writes while reading
story: A follower reads a snapshot while writes continue, and then applies the waiting entries from its disk.
cluster:
  voters: 3
  state: mixed
  raft: { maxLogBytes: 16384, snapshotChunkBytes: 256 }
  snapshot: { everyEntries: 40, keep: 0, storedBytes: 4000 }
disk: { read: 20ms }
workload: { kind: kv, clients: 12, rate: 250, keys: 150, valueBytes: 64, mix: { put: 1 }, for: 14s }
faults:
  - { at: 2s, partition: { around: n3 }, for: 1s }
  - { at: 5s, crash: follower, disk: torn, restart: 1s }
  - { at: 8s, partition: { around: n1 }, for: 1s }
  - { at: 9500ms, crash: n1, disk: dropped, restart: 200ms }
  - { at: 12s, crash: n2, disk: kept, restart: 1s }
