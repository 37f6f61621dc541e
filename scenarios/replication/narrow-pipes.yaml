# One entry per message, one message in flight, and links that hold four messages. Replication must
# recover from each loss, and the leader must not wait for an answer that will never come.
name: narrow pipes
story: Every batch and window is reduced to one. Replication must still make progress.
cluster: { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1, maxInflightBytes: 64 } }
network: { capacity: 4, drop: 5% }
workload: { kind: kv, clients: 6, rate: 60, timeout: 300ms, retries: 20, for: 16s }
faults:
  - { at: 4s, partition: { around: follower }, for: 2s }
  - { at: 9s, crash: follower, restart: 1s }
