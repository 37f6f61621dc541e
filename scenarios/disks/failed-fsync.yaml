# An fsync fails and the dirty pages are lost. A retry would falsely succeed, so the member must
# stop, and is restarted.
name: failed fsync
story: fsync fails on one member after another. Each stops, and comes back with what was really written.
cluster: { voters: 3 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 3s, fsync-failure: leader, restart: 500ms }
  - { at: 7s, disk-error: leader, operation: write, restart: 500ms }
  - { at: 11s, fsync-failure: follower, restart: 500ms }
