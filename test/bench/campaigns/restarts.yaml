# Random faults would not do: 0.3.0 fails a service that ends because its database is down.
name: restarts
workload: { for: 4s, clients: 3, rate: 10 }
faults:
  - { at: 1s, crash: app-1, for: 200ms }
  - { at: 2500ms, crash: app-1, for: 200ms }
