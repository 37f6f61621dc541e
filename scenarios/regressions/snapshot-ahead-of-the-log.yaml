# Found by swarm (seed-301 of its day): S22, the store stopped with "the entries of a persist
# continue the log". Snapshots are taken often and a stretch of log is kept behind them. Then part
# of that stretch becomes unreadable: what can be proven of the log ends before the snapshot does.
# The member starts from its snapshot and goes on after it.
name: snapshot ahead of the log
story: What is left of a member's log ends before its own snapshot. It goes on from the snapshot.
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
