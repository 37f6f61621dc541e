# A follower restarts while it receives a snapshot, and its last answer from before arrives late.
# The leader must not treat every smaller offset as a late answer, or it would send the same chunks
# for ever.
name: offset of an earlier start
story: A leader goes back in a snapshot when the follower says in a new round that it has less.
seeds: [142]
cluster:
  {
    voters: 3,
    learners: 1,
    raft:
      {
        preVote: false,
        checkQuorum: false,
        maxInflightMessages: 2,
        maxInflightBytes: 65536,
        maxUncommittedBytes: 2048,
        maxLogBytes: 16384,
        snapshotChunkBytes: 256,
        autoPromote: true,
        transferTimeout: 184,
        electionTimeout: [87, 92],
        clockDriftBound: 20%,
      },
    mixed:
      [
        { leaseReads: false, electionTimeout: [87, 92] },
        { level: 1, leaseReads: false, electionTimeout: [348, 368] },
        { level: 1, leaseReads: false, electionTimeout: [348, 368] },
      ],
    snapshot: { everyEntries: 2, keep: 1, storedBytes: 20000 },
    state: disk,
  }
network: { asymmetry: 4762292ppm, drop: 10%, duplicate: 3%, reorder: 30%, reorderWindow: 2ms }
disk: { crash: { kept: 3, dropped: 2, torn: 3 } }
workload:
  {
    keys: 30,
    skew: 30%,
    mix: { put: 1, delete: 1, batch: 1 },
    reads: { linearizable: 2, stale: 1 },
    valueBytes: 64,
    timeout: 614296us,
    sessionless: 136411ppm,
    readers: 30%,
    visitors: 0%,
    strangers: 0%,
    sessionTimeout: 3s,
    clients: 7,
    rate: 35,
    for: 8s,
  }
blackBox: false
faults:
  - { id: 1, at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { id: 2, at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { id: 6, at: 1499519us, for: 621316us, hold: { target: majority } }
  - { id: 7, at: 4090729us, crash: { disk: dropped, when: persist-pending, restart: 1ms } }
  - { id: 8, at: 3657789us, replace: { target: leader } }
  - {
      id: 11,
      at: 7941218us,
      joint-change: { add: [new, new], remove: [follower], leave: 1419253us },
    }
