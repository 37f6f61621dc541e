# A member asks its leader for a read index, and is removed before the entries up to that index
# reach it. It must not leave its client waiting for ever (L7).
# Seeds: 9
name: promised and removed
story: A member gets a read index from its leader, and is removed before it reaches that index. Its client must still be answered.
cluster:
  { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1, forwardProposals: true } }
network: { latency: 20ms }
workload: { kind: kv, clients: 12, rate: 200, mix: { get: 3, put: 3 }, timeout: 3s, for: 6s }
faults:
  - { at: 5800ms, joint-change: { add: [new], remove: [follower], leave: 100ms } }
