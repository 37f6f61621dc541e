# A log is damaged, and then replaced by a copy from before the damage. Nothing is missing any more,
# so S11 must not demand that the member still repairs it.
name: repair undone by an old store
story: An intact copy replaces a log under repair. The member starts without a repair.
seeds: [1]
cluster: { voters: 3 }
bytes: true
workload: { kind: register, clients: 2, rate: 30, for: 2s }
liveness: false
faults:
  - { at: 700ms, client-storm: 0%, for: 1300ms }
  - { at: 900ms, partition: { around: n3 }, for: 1100ms }
  - { at: 1s, old-store: n3, store: log, age: 300ms, restart: 50ms }
  - { at: 1050ms, record-rot: n3, restart: 50ms }
