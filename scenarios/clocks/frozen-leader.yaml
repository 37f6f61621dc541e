# The leader's clock stands still while it keeps handling messages, so its heartbeats stop and its
# timers never fire. The others must elect a new leader, and the old one must follow it.
name: frozen leader
story: The leader's clock stands still. The others must continue without it.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 3s, clock-freeze: leader, for: 2s }
  - { at: 8s, clock-freeze: leader, for: 2s }
  - { at: 12s, clock-freeze: follower, for: 2s }
