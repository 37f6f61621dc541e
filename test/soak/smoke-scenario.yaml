# The shortest run of whole members in which one restarts.
name: smoke
workload: { clients: 1, rate: 2, for: 1s }
faults:
  - { at: 500ms, crash: n1, restart: 100ms }
