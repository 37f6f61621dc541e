# A new member installs a snapshot into its rows, leads before it applies anything more, and makes
# its own snapshot for a follower. The log then no longer names the received snapshot, but a restart
# must still accept the rows.
name: received rows under an own snapshot
story: Rows count if the log has any snapshot at their index.
seeds: [1]
cluster: { voters: 5, state: disk, snapshot: { keep: 0 } }
bytes: true
workload: { mix: { put: 1 }, for: 3500ms }
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 100ms, crash: n4, restart: 1600ms }
  - { at: 100ms, crash: n5, restart: 2100ms }
  - { at: 800ms, client-storm: { rate: 0 }, for: 2500ms }
  - { at: 1400ms, snapshot: all }
  - { at: 2200ms, partition: { groups: [[n1, n4], [n5]], types: [InstallSnapshot] }, for: 1s }
  - { at: 2200ms, crash: n2, for: 1s }
  - { at: 2200ms, crash: n3, for: 1s }
  - { at: 2250ms, transfer: n4 }
  - { at: 2700ms, crash: n4, restart: 10ms }
