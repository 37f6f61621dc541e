# Damage that LevelDB's checksums do not show: in a record after a merge, in the state on disk, and
# in an entry before it is written.
name: hidden damage
story: Bits flip where LevelDB does not check. The checksums of records, rows and entries must detect them.
cluster: { voters: 5, state: disk }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, valueBytes: 64, for: 10s }
faults:
  - { at: 2s, memory-rot: leader, settle: 300ms, restart: 300ms }
  - { at: 4s, state-rot: follower, settle: 1s, restart: 300ms }
  - { at: 8s, record-rot: follower, restart: 300ms }
