# Members that load a snapshot only say which entries they have. The leader compacted its log while
# such an answer was on its way, no longer knew its own question, and sent the next snapshot instead
# of the entries after it. Failed under seeds 18, 35, 49, 70.
name: compacted before the answer
story: The leader compacts its log between a question and the answer of a member that may not acknowledge yet. It still understands the answer.
cluster:
  voters: 5
  state: mixed
  turn: 20ms
  snapshot: { everyEntries: 10, keep: 0 }
  raft: { maxInflightMessages: 2, snapshotChunkBytes: 64 }
workload: { kind: kv, clients: 12, rate: 60, mix: { put: 1, get: 0 }, for: 8s }
faults:
  - { at: 1s, replace: { target: follower } }
  - { at: 3s, replace: { target: follower } }
  - { at: 5s, replace: { target: follower } }
  - { at: 7s, replace: { target: follower } }
