# The rows of a flushed namespace are deleted from the disk, and must also leave the cache.
# Otherwise the namespace would seem to exist without its keys when they expire, and every member
# with its state on disk would stop at that entry (S22).
name: flushed and expired
story: A namespace with expiring keys is flushed, and its rows are deleted from the disk. When the keys are due, no member may treat it as existing.
seeds: [2]
cluster: { voters: 1, state: disk }
workload: { kind: kv, clients: 6, rate: 60, mix: { put: 0, get: 0, any: 1 }, for: 30s }
