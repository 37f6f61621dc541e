# Disks that lie: an older block comes back with a right checksum, a write lands somewhere else, a
# read comes back short.
name: lying disks
story: Disks return what is not there, or not any more. The chain of groups gives them away.
cluster: { voters: 5 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 3s, stale-read: follower, restart: 300ms }
  - { at: 8s, misdirected-write: follower, settle: 300ms, restart: 300ms }
  - { at: 13s, short-read: follower, restart: 300ms }
  - { at: 17s, disk-error: follower, operation: read, restart: 300ms }
