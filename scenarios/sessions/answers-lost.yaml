# Commands arrive, but their answers are lost. Clients retry in the same session, possibly at
# another leader. Each command must take effect exactly once, with the same answer each time
# (dissertation 6.3).
name: answers lost
story: Answers are lost, and clients retry. No command may be executed twice.
cluster: { voters: 3 }
workload:
  {
    kind: kv,
    clients: 6,
    rate: 60,
    keys: 3,
    mix: { get: 2, put: 3, cas: 4, batch: 2 },
    timeout: 500ms,
    retries: 20,
    for: 16s,
  }
faults:
  - { at: 2s, clients-cut: all, direction: outbound, for: 1s }
  - { at: 5s, clients-cut: leader, direction: outbound, for: 1s }
  - { at: 8s, clients-cut: all, direction: outbound, for: 1s }
  - { at: 8500ms, crash: leader, restart: 500ms }
  - { at: 12s, clients-cut: all, for: 1s }
