# A member that is loading a snapshot only reports which entries it has. The leader compacts its log
# while such an answer is in flight. It must then send the entries that follow, not another
# snapshot.
#
# Seeds: 18, 35, 49, 70
name: compacted before the answer
story: The leader compacts its log between a probe and the answer of a member that may not acknowledge yet. It must still understand the answer.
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
