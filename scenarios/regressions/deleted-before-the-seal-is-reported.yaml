# The store deletes entries for a new snapshot before the member learns that it is sealed. A leader
# that reads those entries for a follower must not mistake that for a bad disk and abandon its
# stored log (S8).
#
# Seeds: 12043
name: deleted before the seal is reported
story: A leader reads entries for a follower from its disk while its next snapshot is being sealed.
cluster:
  voters: 3
  raft:
    preVote: false
    checkQuorum: false
    maxInflightMessages: 3
    maxInflightBytes: 1024
    maxAppendEntries: 2
    maxAppendBytes: 512
    maxEntryBytes: 256
    maxUncommittedBytes: 2048
    maxLogBytes: 65536
    snapshotChunkBytes: 256
    transferTimeout: 226
    electionTimeout: [98, 113]
    clockDriftBound: 50%
  snapshot: { everyEntries: 1, keep: 0, storedBytes: 1000 }
  turn: 100us
  state: disk
  unbound: true
network:
  latency: { distribution: exponential, minimum: 25us, mean: 200us }
  asymmetry: 2373458ppm
  corrupt: 4772ppm
  truncate: 1219ppm
disk:
  write: { distribution: exponential, minimum: 400us, mean: 2ms }
  fsync: { distribution: exponential, minimum: 4ms, mean: 20ms }
  read: { distribution: exponential, minimum: 2ms, mean: 10ms }
  crash: { kept: 2, dropped: 1, torn: 2 }
clocks: { n1: { offset: 7643087us }, n2: { offset: 4857044us }, n3: { offset: 7439392us } }
workload:
  keys: 30
  skew: 30%
  mix: { get: 1, put: 6, batch: 1, transact: 1 }
  reads: { linearizable: 1, stale: 1 }
  valueBytes: 64
  timeout: 503800us
  sessionless: 339602ppm
  readers: 30%
  visitors: 15%
  strangers: 5%
  rate: 56
  for: 16615ms
bytes: true
liveness: false
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { id: 2, at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { id: 3, at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { id: 4, at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { id: 5, at: 1065919us, for: 785530us, network: { drop: 87378ppm } }
  - {
      id: 6,
      at: 1293367us,
      crash: { target: follower, disk: dropped, when: persist-pending, restart: 500ms },
    }
  - { id: 7, at: 1209499us, for: 995588us, partition: {} }
  - { id: 8, at: 3118011us, crash: { when: unapplied, within: 10s, restart: 50ms } }
  - { id: 9, at: 3594041us, wipe: { rejoin: 1235787us } }
