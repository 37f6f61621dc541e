# An old copy of its log brings back an unfinished record of the bootstrap. Later the member
# restarts with a leader's snapshot, no entry and no vote. It must not begin the bootstrap again,
# which would wait for ever for the initial members that have been removed.
name: bootstrap again after a snapshot
story: A member with a repaired log restarts just after it has installed a snapshot, and must catch up.
seeds: [1]
cluster: { voters: 5, unbound: true, snapshot: { everyEntries: 5, keep: 0 } }
bytes: true
liveness: false
workload: { kind: register, clients: 1, rate: 30, for: 4s }
faults:
  - { at: 0s, old-store: n3, store: log, age: 2s, restart: 50ms }
  - { at: 50ms, partition: { around: n3 }, for: 1450ms }
  - { at: 700ms, remove: n2 }
  - { at: 1500ms, crash: n2, restart: 1h }
  - { at: 1500ms, client-storm: 0%, for: 2500ms }
  - { at: 1800ms, snapshot: all }
  - { at: 3s, crash: n3, restart: 50ms }
