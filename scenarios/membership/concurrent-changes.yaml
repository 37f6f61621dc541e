# Several independent operators repeatedly request changes at the same instant. Only one change may
# be in progress at a time.
name: concurrent changes
story: Several membership changes are requested at once. They happen one after another, or are refused with a reason.
cluster: { voters: 3 }
workload: { kind: kv, clients: 4, rate: 50, for: 18s }
faults:
  - { at: 2s, concurrent-changes: 3 }
  - { at: 6s, concurrent-changes: 4 }
  - { at: 6050ms, transfer: follower }
  - { at: 10s, concurrent-changes: 2 }
  - { at: 10010ms, crash: leader, restart: 500ms }
