# A failed write leaves half a record, just before the member discards an old snapshot. The store
# must not write the deletions after that half: a torn record followed by intact ones counts as
# damage, and would start a needless repair (S11).
name: deleted after a failed write
story: A write fails while old snapshots are being deleted. The member must stop without writing again, and find its disk intact.
seeds: [1]
cluster:
  voters: 3
  raft: { snapshotChunkBytes: 32 }
  snapshot: { everyEntries: 1 }
bytes: true
workload: { kind: kv, clients: 8, rate: 50, for: 12s }
faults:
  - { at: 2s, disk-error: n1, restart: 200ms }
  - { at: 3s, disk-error: n2, restart: 200ms }
  - { at: 4s, disk-error: n3, restart: 200ms }
  - { at: 5s, disk-error: n1, restart: 200ms }
  - { at: 6s, disk-error: n2, restart: 200ms }
  - { at: 7s, disk-error: n3, restart: 200ms }
  - { at: 8s, disk-error: n1, restart: 200ms }
  - { at: 9s, disk-error: n2, restart: 200ms }
  - { at: 10s, disk-error: n3, restart: 200ms }
