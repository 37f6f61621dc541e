# A leader is cut off from its peers, but clients keep reading from it. The others accept new
# writes, so it may answer nothing without confirmation from a quorum (dissertation 6.4).
name: deposed leader
story: Clients keep asking a leader that does not know that it was deposed. It must not return stale data.
cluster: { voters: 5, raft: { checkQuorum: false } }
workload:
  {
    kind: kv,
    clients: 12,
    rate: 120,
    keys: 2,
    mix: { get: 6, put: 4 },
    readers: 50%,
    timeout: 300ms,
    for: 14s,
  }
faults:
  - { at: 2s, partition: isolate-leader, for: 2s }
  - { at: 6s, partition: { from: leader }, for: 2s }
  - { at: 10s, partition: { into: leader }, for: 2s }
