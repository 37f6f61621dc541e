# The absent voter lacks entries that snapshots have dropped, so its return makes no majority. The
# first order to accept a state comes before the dispute, and must have no effect.
name: accepted state
story: Two voters differ while the third is down. An operator accepts the state of one, and the others take it.
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 } }
workload: { kind: kv, clients: 2, rate: 10, for: 13500ms }
faults:
  - { at: 1s, crash: n3, restart: 5500ms }
  - { at: 1s, accept-state: n1 }
  - { at: 1100ms, wrong-state: n2, kind: diverged, for: 12400ms }
  - { at: 7500ms, accept-state: n2 }
