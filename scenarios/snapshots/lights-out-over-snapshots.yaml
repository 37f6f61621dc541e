# All members restart several times from a snapshot and the entries after it. Snapshots are also
# requested at awkward moments.
name: lights out over snapshots
story: A snapshot and the entries after it are equivalent to the whole log, whenever the power fails.
cluster: { voters: 3, snapshot: { everyEntries: 25, keep: 5 } }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 18s }
faults:
  - { at: 3s, snapshot: all }
  - { at: 3001ms, crash-all: { disk: torn, restart: 100ms, spread: 400ms } }
  - { at: 8s, snapshot: leader }
  - { at: 8002ms, crash: leader, disk: dropped, restart: 300ms }
  - { at: 12s, crash-all: { disk: dropped, restart: 100ms, spread: 50ms } }
