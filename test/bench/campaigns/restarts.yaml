# The faults are fixed, so that both builds do the same work.
name: restarts
workload: { for: 4s, clients: 3, rate: 10 }
faults:
  - { at: 1s, crash: app-1, for: 200ms }
  - { at: 2500ms, crash: app-1, for: 200ms }
