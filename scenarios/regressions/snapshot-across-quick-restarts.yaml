# Each restart discards a partial snapshot, so the leader rightly begins again. S25.resend must
# count the repetitions for each boot of the follower.
name: snapshot across quick restarts
story: A follower restarts three times while it receives a snapshot, and its earlier answers arrive late.
seeds: [91, 38, 50]
cluster:
  {
    voters: 3,
    learners: 1,
    raft:
      {
        preVote: false,
        leaseReads: true,
        maxInflightMessages: 3,
        maxInflightBytes: 1024,
        maxAppendEntries: 2,
        snapshotChunkBytes: 128,
        forwardProposals: true,
      },
    mixed:
      [
        { leaseReads: true, electionTimeout: [150, 300] },
        { leaseReads: true, electionTimeout: [150, 300] },
        { leaseReads: true, electionTimeout: [150, 300] },
      ],
    snapshot: { everyEntries: 60, keep: 0, storedBytes: 0 },
    turn: 5ms,
    state: mixed,
    unbound: true,
  }
network: { asymmetry: 4201606ppm, corrupt: 9781ppm, truncate: 3707ppm }
clocks: { n2: { offset: 8878495us } }
workload:
  {
    keys: 30,
    mix: { get: 6, put: 6, delete: 2, batch: 2, any: 2 },
    reads: { linearizable: 1, lease: 2 },
    valueBytes: 32,
    timeout: 500ms,
    duplicates: 234365ppm,
    visitors: 30%,
    clients: 8,
    rate: 55,
    for: 2679ms,
  }
blackBox: false
liveness: false
faults:
  - { id: 2, at: 1889674us, for: 593148us, slow: { target: leader, delay: 2ms } }
  - { id: 3, at: 500ms, reboots: { target: leader } }
  - { id: 4, at: 1s, crash: { target: follower, within: 0s, restart: 500ms } }
  - { id: 5, at: 1350ms, snapshot: { target: leader } }
  - { id: 6, at: 1501ms, reboots: { target: lagging follower, times: 4 } }
  - { id: 7, at: 2001ms, crash: { target: follower, within: 0s, restart: 500ms } }
  - { id: 8, at: 2351ms, snapshot: { target: leader } }
  - { id: 9, at: 2502ms, reboots: { target: lagging follower } }
