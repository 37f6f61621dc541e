# After a partial restore or a hasty clean-up, one store is old or missing while the others are
# current: the log, the tail marker (`WITNESS`), the snapshot, the rows or their contents. The
# member must notice what it lacks.
name: one store at a time
story: One store of a member is repeatedly rolled back or deleted. The member repairs itself, or is replaced.
cluster: { voters: 5, state: mixed, snapshot: { everyEntries: 10, keep: 2 } }
workload: { kind: kv, clients: 4, rate: 40, keys: 5, valueBytes: 40, for: 9s }
faults:
  - { at: 1s, old-store: leader, store: state, age: 400ms, compact: true, restart: 100ms }
  - { at: 2s, old-store: follower, store: log, age: 400ms, restart: 100ms }
  - { at: 3s, old-store: random, store: rows, age: 700ms, restart: 100ms }
  - { at: 4s, old-store: follower, store: tail-marker, age: 400ms, restart: 100ms }
  - { at: 5s, lost-store: follower, store: snapshot, restart: 100ms }
  - { at: 6s, lost-store: leader, restart: 100ms }
  - { at: 7s, lost-store: follower, store: log-file, restart: 100ms }
  - { at: 8s, lost-store: random, restart: 100ms }
