# One entry a message, one message in flight, links that hold four messages: replication has to find
# its way back after each loss, and the leader must not stop sending because it waits for an answer
# that will never come.
name: narrow pipes
story: Everything that could be pipelined is squeezed to one. It still moves.
cluster: { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1, maxInflightBytes: 64 } }
network: { capacity: 4, drop: 5% }
workload: { kind: kv, clients: 6, rate: 60, timeout: 300ms, retries: 20, for: 16s }
faults:
  - { at: 4s, partition: { around: follower }, for: 2s }
  - { at: 9s, crash: follower, restart: 1s }
