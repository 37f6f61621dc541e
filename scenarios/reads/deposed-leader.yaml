# A leader is cut off from its peers but not from its clients, who go on reading from it. Without a
# round of its quorum it may answer nothing (dissertation 6.4): the others have written on.
name: deposed leader
story: Clients keep asking a leader that has been deposed without knowing. It answers nothing that is not true any more.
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
