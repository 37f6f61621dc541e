# Everybody restarts from a snapshot and the tail after it, several times; snapshots are also
# ordered at awkward moments.
name: lights out over snapshots
story: Snapshot and tail together are worth the whole log, whenever the power goes.
cluster: { voters: 3, snapshot: { everyEntries: 25, keep: 5 } }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 18s }
faults:
  - { at: 3s, snapshot: all }
  - { at: 3001ms, crash-all: { disk: torn, restart: 100ms, spread: 400ms } }
  - { at: 8s, snapshot: leader }
  - { at: 8002ms, crash: leader, disk: dropped, restart: 300ms }
  - { at: 12s, crash-all: { disk: dropped, restart: 100ms, spread: 50ms } }
