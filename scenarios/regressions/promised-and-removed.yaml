# A member asks its leader for a read index, and is removed before the entries up to that index
# reach it. It must not leave its client waiting for ever (L7).
name: promised and removed
story: A member gets a read index from its leader, and is removed before it reaches that index. Its client must still be answered.
seeds: [1, 2, 3]
cluster: { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1 } }
network: { latency: 10ms }
workload: { kind: register, clients: 12, rate: 60, sticky: 50%, timeout: 3s, for: 3500ms }
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 200ms, crash: n3, restart: 1s }
  - { at: 1800ms, remove: n3 }
