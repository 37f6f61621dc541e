# The leader's clock stands still while it goes on handling messages: its heartbeats stop and its
# own timers never fire. The others must go on; it follows when it hears of them.
name: frozen leader
story: Time stands still for the leader. The others go on.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 3s, clock-freeze: leader, for: 2s }
  - { at: 8s, clock-freeze: leader, for: 2s }
  - { at: 12s, clock-freeze: follower, for: 2s }
