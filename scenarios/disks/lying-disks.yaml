# Disks return wrong data without an error: a stale block with a valid checksum, a misdirected
# write, or a short read.
name: lying disks
story: Disks return stale, misplaced or truncated data. The chain of write groups must reveal it.
cluster: { voters: 5 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 3s, stale-read: follower, restart: 300ms }
  - { at: 8s, misdirected-write: follower, settle: 300ms, restart: 300ms }
  - { at: 13s, short-read: follower, restart: 300ms }
  - { at: 17s, disk-error: follower, operation: read, restart: 300ms }
