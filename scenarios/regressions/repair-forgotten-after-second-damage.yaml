# The newest record of a member under repair is damaged. If only that record said that entries are
# missing, the member would restart as if it had never had them, and could vote.
#
# Seeds: 6739
name: repair forgotten after second damage
story: The tail marker also records a repair in progress.
cluster:
  {
    voters: 6,
    learners: 2,
    raft:
      {
        preVote: false,
        checkQuorum: false,
        maxInflightMessages: 2,
        maxInflightBytes: 1024,
        maxEntryBytes: 1024,
        maxUncommittedBytes: 256,
        maxLogBytes: 4096,
        snapshotChunkBytes: 4096,
        transferTimeout: 600,
        clockDriftBound: 5000ppm,
      },
    mixed:
      [
        { level: 1, leaseReads: false, electionTimeout: [150, 300] },
        { level: 1, leaseReads: false, electionTimeout: [450, 900] },
        { leaseReads: false, electionTimeout: [600, 1200] },
      ],
    snapshot: { everyEntries: 10, keep: 5 },
    turn: 5ms,
    state: disk,
    unbound: true,
    priorities: { n3: 1, n4: 2, n5: 1, n6: 2, n7: 2, n8: 1 },
  }
network:
  {
    drop: 3%,
    duplicate: 3%,
    reorder: 10%,
    reorderWindow: 10ms,
    corrupt: 537ppm,
    truncate: 815ppm,
    capacity: 42,
  }
disk:
  {
    write: { distribution: bimodal, minimum: 100us, mean: 500us },
    fsync: { distribution: bimodal, minimum: 1ms, mean: 5ms },
    read: { distribution: bimodal, minimum: 500us, mean: 2500us },
    crash: { kept: 1, dropped: 1, torn: 2 },
  }
workload:
  {
    kind: locks,
    keys: 1,
    mix: { get: 8, put: 7, cas: 3, delete: 1, batch: 1, transact: 2 },
    valueBytes: 64,
    timeout: 524ms,
    retries: 20,
    duplicates: 135281ppm,
    sessionless: 270475ppm,
    readers: 30%,
    visitors: 30%,
    strangers: 5%,
    newcomers: 0%,
    watchers: 0%,
    sessionTimeout: 3s,
    clients: 6,
    rate: 54,
    for: 10363ms,
  }
blackBox: false
liveness: false
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { at: 2496630us, for: 883004us, partition: { direction: inbound } }
  - { at: 2553017us, for: 826617us, partition: { types: [AppendEntriesReply] } }
  - { at: 2531316us, crash: { disk: kept, when: persist-pending, restart: 2s } }
  - { at: 1992597us, stale-read: { restart: 964816us } }
  - { at: 5063701us, for: 3520069us, stranded: { with: change, count: 5, stall: 4500ms } }
  - { at: 5014484us, for: 1728193us, network: { latency: { minimum: 2ms, mean: 20ms } } }
  - { at: 4889945us, state-rot: { target: follower, settle: 1876483us } }
  - { at: 5235761us, for: 1004621us, stranded: { count: 20 } }
  - { id: 15, at: 7367299us, crash: { target: leader, when: joint, within: 10s, restart: 50ms } }
  - { id: 16, at: 9640772us, crash: { disk: torn, when: persist-pending, restart: 500ms } }
  - { id: 17, at: 9460665us, record-rot: { restart: 902190us } }
