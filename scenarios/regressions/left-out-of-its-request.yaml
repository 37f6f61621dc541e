# A client gives up a write after every member has refused its request. Its engine then sends the
# request's other writes under the same sequence number. The simulator must not take that entry for
# the effect of the abandoned write (LIN).
#
# Seeds: 1056
name: left out of its request
story: A write is given up after refusals, and its request continues without it. The outcome of the request is not that of the write.
cluster:
  {
    raft: { maxInflightMessages: 3, maxUncommittedBytes: 256, clockDriftBound: 5000ppm },
    mixed:
      [
        { leaseReads: false, electionTimeout: [200, 400] },
        { leaseReads: true, electionTimeout: [600, 1200] },
        { leaseReads: true, electionTimeout: [400, 800] },
      ],
    snapshot: { everyEntries: 20, keep: 1 },
    turn: 5ms,
  }
network: { drop: 1%, reorder: 30%, reorderWindow: 2ms, corrupt: 6054ppm, truncate: 8496ppm }
disk: { crash: { kept: 3, dropped: 0, torn: 2 } }
workload:
  {
    keys: 2,
    mix: { put: 1, cas: 3, delete: 2, batch: 1, increment: 3, transact: 3 },
    valueBytes: 1,
    timeout: 2024ms,
    retries: 0,
    duplicates: 85508ppm,
    readers: 60%,
    rate: 30,
    for: 19441ms,
  }
blackBox: false
liveness: false
faults:
  - { at: 2209292us, for: 594861us, disk-slow: { factor: 100 } }
  - {
      id: 2,
      at: 2265873us,
      for: 863771us,
      network: { reorder: 467138ppm, reorderWindow: 485081us },
    }
  - { id: 3, at: 4532673us, promote: {} }
  - { id: 5, at: 5750209us, snapshot: { target: all } }
  - { id: 6, at: 5602944us, for: 475187us, partition: {} }
  - { id: 7, at: 7715406us, crash: { disk: kept, when: persist-pending, restart: 1ms } }
  - { id: 8, at: 7387499us, disk-error: { operation: read, restart: 327835us } }
  - { id: 9, at: 10510632us, crash: { target: leader, when: elected, restart: 200ms } }
  - { id: 10, at: 10016251us, add: { role: voter } }
  - { id: 11, at: 10898088us, crash: { when: persist-pending, restart: 500ms } }
  - { id: 12, at: 14853750us, for: 2559544us, swizzle: { fraction: 763837ppm, spread: 826844us } }
  - { id: 13, at: 14709040us, remove: {} }
