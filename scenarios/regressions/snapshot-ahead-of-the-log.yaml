# Snapshots are frequent, and some entries are kept behind them. Part of those entries becomes
# unreadable, so the verifiable log ends before the snapshot. The member must start from its
# snapshot, and append after it (S22).
name: snapshot ahead of the log
story: The readable part of a member's log ends before its own snapshot. It continues from the snapshot.
seeds: [121]
cluster: { voters: 3, snapshot: { everyEntries: 5, keep: 20 } }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 18s }
faults:
  - { at: 2s, disk-error: follower, operation: read, restart: 200ms }
  - { at: 4s, bit-rot: follower, restart: 200ms }
  - { at: 6s, disk-error: follower, operation: read, restart: 200ms }
  - { at: 8s, misdirected-write: follower, settle: 300ms, restart: 200ms }
  - { at: 10s, disk-error: follower, operation: read, restart: 200ms }
  - { at: 12s, bit-rot: follower, restart: 200ms }
  - { at: 14s, disk-error: follower, operation: read, restart: 200ms }
