# A follower restarts while it receives a snapshot, and its last answer from before arrives late.
# The leader must not treat every smaller offset as a late answer, or it would send the same chunks
# for ever.
name: offset of an earlier start
story: A leader goes back in a snapshot when the follower says in a new round that it has less.
seeds: [4]
cluster:
  voters: 3
  raft: { snapshotChunkBytes: 16, maxInflightMessages: 2 }
  snapshot: { keep: 0 }
  turn: 0
workload: { keys: 30, valueBytes: 200, mix: { put: 1 }, rate: 60, for: 3s }
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 200ms, crash: n3, restart: 1200ms }
  - { at: 1s, snapshot: n1 }
  - { at: 1s, client-storm: { rate: 0 }, for: 2s }
  - { at: 2s, network: { reorder: 100%, reorderWindow: 300ms }, for: 4ms }
  - { at: 2004ms, crash: n3, restart: 1ms }
