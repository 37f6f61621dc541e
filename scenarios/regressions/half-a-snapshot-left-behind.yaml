# A follower has received a part of a snapshot when another leader takes over, which still has the
# entries and sends those. The part must not stay on the disk until the next transfer or restart.
name: half a snapshot left behind
story: A transfer of a snapshot is overtaken by entries. The follower deletes the part that it has received.
seeds: [2]
cluster:
  {
    voters: 3,
    raft: { snapshotChunkBytes: 16, maxInflightMessages: 1 },
    snapshot: { keep: 0, storedBytes: 0 },
    turn: 0,
  }
workload: { keys: 30, valueBytes: 200, for: 2s }
drill: false
faults:
  - { at: 0s, campaign: n1 }
  - { at: 400ms, crash: n3, restart: 600ms }
  - { at: 900ms, snapshot: n1 }
  - { at: 1100ms, transfer: n2 }
