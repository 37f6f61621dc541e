# Found by swarm (seed 682 of its day): S11, a member declared its disk damaged, though nothing had
# been done to it. Here seed 1 shows it. A write fails and leaves half a record. Before the member
# stops, it gives up an old snapshot, and the store wrote the deletions of its chunks behind that
# half. A torn end that something intact follows is damage, so the next start began a repair.
name: deleted after a failed write
story: A write fails while old snapshots are being deleted. The member must stop without writing again, and find its disk whole.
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
