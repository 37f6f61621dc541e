# The building loses power, twice, while writes are under way; everybody comes back at slightly
# different times.
name: lights out
story: All members lose power at once, with unsynced data torn. What was acknowledged is there when they are back.
cluster: { voters: 5 }
workload: { kind: kv, clients: 6, rate: 80, for: 14s }
faults:
  - { at: 3s, crash-all: { disk: torn, restart: 500ms, spread: 500ms } }
  - { at: 8s, crash-all: { disk: dropped, restart: 10ms, spread: 100ms } }
