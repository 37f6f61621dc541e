# n3 misses some entries and is paused. When it resumes, it refuses every waiting heartbeat. The
# leader must resend the missing entries only after the first refusal, since the others concern
# older messages.
name: refusals all at once
story: A member wakes up and refuses many old messages together. The leader sends what it lacks once.
seeds: [1, 2, 4]
cluster: { voters: 3, raft: { heartbeatInterval: 50, electionTimeout: [2000, 4000] } }
network: { latency: 2ms }
workload: { kind: kv, clients: 8, rate: 100, for: 8s }
faults:
  - { at: 3s, partition: { groups: [[n1, n2], [n3]], types: [AppendEntries] }, for: 50ms }
  - { at: 3050ms, pause: n3, for: 1500ms }
  - { at: 5s, partition: { groups: [[n1, n2], [n3]], types: [AppendEntries] }, for: 50ms }
  - { at: 5050ms, pause: n3, for: 1500ms }
