# Members take a snapshot after every entry and keep no log, so one missed message requires a
# snapshot. Sessions and configurations must survive in them.
name: snapshot every entry
story: Every entry is followed by a snapshot. Nothing depends on how long the log is.
cluster: { voters: 3, learners: 1, snapshot: { everyEntries: 1, keep: 0 } }
network: { drop: 5% }
workload: { kind: kv, clients: 3, rate: 30, for: 16s }
faults:
  - { at: 4s, crash: leader, restart: 500ms }
  - { at: 7s, add: n5, role: voter }
  - { at: 11s, crash-all: { disk: torn, restart: 200ms } }
