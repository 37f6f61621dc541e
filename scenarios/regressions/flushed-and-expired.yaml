# Found by swarm (seed 6 of its day): S22, a member stopped with a TypeError. Here seed 1 shows it.
# Rows of a flushed namespace were deleted from the disk, and stayed in the cache. So the namespace
# seemed to exist when its keys expired, and the keys did not. Every member with its state on disk
# would have stopped at this entry, again and again.
name: flushed and expired
story: A namespace with keys that expire is flushed, and its rows are deleted from the disk. When the time of the keys comes, nobody may believe that it still exists.
cluster: { voters: 1, state: disk }
workload: { kind: kv, clients: 6, rate: 60, mix: { put: 0, get: 0, any: 1 }, for: 30s }
