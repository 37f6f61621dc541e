# Clients send a third of all commands twice, over a network that also duplicates messages.
name: everything twice
story: Commands arrive two and three times. They are executed once.
cluster: { voters: 3 }
network: { duplicate: 30% }
workload:
  {
    kind: kv,
    clients: 6,
    rate: 60,
    keys: 2,
    mix: { get: 2, cas: 5, put: 3 },
    duplicates: 33%,
    timeout: 500ms,
    retries: 20,
    for: 16s,
  }
faults:
  - { at: 4s, transfer: follower }
  - { at: 8s, crash: leader, restart: 500ms }
  - { at: 12s, client-storm: 5, for: 1s }
