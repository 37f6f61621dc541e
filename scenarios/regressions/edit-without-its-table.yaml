# LevelDB appends an edit to its MANIFEST before it syncs the directory. A power cut can keep the
# edit, and lose the name of the table that the edit adds. The member must go back to the files
# before the edit, instead of reporting damage (S11).
name: edit without its table
story: The power fails while LevelDB records a new table. Every member must find its disk intact.
seeds: [61]
cluster: { voters: 3, turn: 0, unbound: false }
disk: { fsync: 10ms }
bytes: true
workload: { kind: kv, clients: 8, rate: 100, for: 16s }
faults:
  - { at: 2s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 3s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 4s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 5s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 6s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 7s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 8s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 9s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 10s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 11s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 12s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 13s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 14s, crash-all: { disk: torn, restart: 50ms } }
  - { at: 15s, crash-all: { disk: torn, restart: 50ms } }
