# Found by swarm (seed 7 of its day): L7, a member owed its client an answer for ever. Here seed 9
# shows it. A member on its way out is asked to read; its leader names an index, and the member is
# removed before the entries up to there have reached it. It waited for them until its next start,
# and so did its client.
name: promised and removed
story: A member is promised an index by its leader and removed before it gets there. Whoever asked it must be answered all the same.
cluster:
  { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1, forwardProposals: true } }
network: { latency: 20ms }
workload: { kind: kv, clients: 12, rate: 200, mix: { get: 3, put: 3 }, timeout: 3s, for: 6s }
faults:
  - { at: 5800ms, joint-change: { add: [new], remove: [follower], leave: 100ms } }
