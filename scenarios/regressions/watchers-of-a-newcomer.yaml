# A new member with its state on disk begins to receive a snapshot, which ends its watches. Another
# leader then sends it the log from the first entry instead. The watchers must still be notified, or
# they would wait for changes for ever (S20).
name: watchers of a newcomer
story: A new member abandons its first snapshot in favour of entries. Its watchers must learn that their watches have ended.
seeds: [1, 2, 3]
cluster:
  voters: 2
  learners: 1
  state: disk
  snapshot: { everyEntries: 10000, keep: 0 }
  raft: { snapshotChunkBytes: 32, maxInflightMessages: 1 }
  unbound: false
network: { latency: 10ms }
workload: { kind: kv, mix: { put: 3, any: 1 }, clients: 6, rate: 60, for: 4s }
faults:
  - { at: 0s, partition: { groups: [[n1, n2], [n3]] }, for: 2s }
  - { at: 700ms, transfer: n1 }
  - { at: 1500ms, snapshot: n1 }
  - { at: 2300ms, transfer: n2 }
