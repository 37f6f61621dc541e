# A new member installs a snapshot into its rows, leads before it applies anything more, and makes
# its own snapshot for a follower. The log then no longer names the received snapshot, but a restart
# must still accept the rows.
name: received rows under an own snapshot
story: Rows count if the log has any snapshot at their index.
seeds: [1, 2, 3]
cluster:
  voters: 5
  state: disk
  unbound: false
  raft: { snapshotChunkBytes: 128 }
  snapshot: { keep: 0, storedBytes: 0 }
bytes: true
workload: { mix: { put: 1 }, rate: 100, for: 3500ms }
drill: false
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 0s, crash: n4, restart: 2100ms }
  - { at: 0s, crash: n5, restart: 2100ms }
  - { at: 800ms, client-storm: { rate: 0 }, for: 1420ms }
  - { at: 1400ms, snapshot: all }
  - { at: 2090ms, partition: { groups: [[n1, n4], [n5]], types: [InstallSnapshot] }, for: 1s }
  - { at: 2090ms, crash: n2, for: 1s }
  - { at: 2090ms, crash: n3, for: 1s }
  - { at: 2200ms, transfer: n4 }
  - { at: 2290ms, crash: n4, restart: 10ms }
