# n5 has installed a snapshot, and the leader waits for the answer to its probe. An answer of an
# earlier round arrives first. It needs no reaction, though S22.catch-up would take it for one.
# Seeds: fresh-b/373
name: overtaken answer after a snapshot
story: Answers from before a snapshot arrive after it is installed. The leader sends entries once its probe is answered.
cluster:
  {
    voters: 4,
    learners: 1,
    raft: { heartbeatInterval: 61, electionTimeout: [94, 121] },
    snapshot: { everyEntries: 1, keep: 0 },
    turn: 20ms,
    state: mixed,
  }
network:
  {
    asymmetry: 4956454ppm,
    duplicate: 1%,
    reorder: 30%,
    reorderWindow: 200ms,
    corrupt: 3896ppm,
    truncate: 1556ppm,
  }
clocks: { n3: { offset: 4279529us } }
workload:
  {
    kind: register,
    keys: 30,
    mix: { get: 3, put: 2, cas: 3, delete: 2, expire: 1, batch: 2 },
    valueBytes: 64,
    timeout: 1118960us,
    sessionless: 235725ppm,
    newcomers: 30%,
    sticky: 50%,
    clients: 10,
    rate: 59,
    for: 1160ms,
  }
bytes: true
blackBox: false
liveness: false
