# A snapshot stores sessions in pieces of 64, so only a large number of clients needs a second
# piece.
name: a crowd
story: A hundred clients write while members restart from their snapshots. Every session comes back.
cluster: { voters: 3, snapshot: { everyEntries: 50, keep: 5 } }
workload: { kind: kv, clients: 100, rate: 200, keys: 30, mix: { put: 1 }, for: 4s }
faults:
  - { at: 2s, crash: follower, restart: 300ms }
  - { at: 3s, crash: leader, restart: 300ms }
