# PreVote is off, and members have different election timeouts. A voter that lacks the latest
# configuration cannot win. It must give way to a better candidate for longer than its own short
# timeout, or it would campaign first in every term (L1).
#
# Seeds: 6643
name: slower and better
story: A voter misses a membership change, and campaigns more often than the member that knows of it. That member must still be elected.
cluster:
  voters: 4
  learners: 1
  raft:
    heartbeatInterval: 56
    preVote: false
    leaseReads: true
    maxInflightMessages: 1
    maxInflightBytes: 1024
    maxAppendEntries: 5
    maxAppendBytes: 512
    maxEntryBytes: 1024
    maxUncommittedBytes: 2048
    maxLogBytes: 65536
    snapshotChunkBytes: 256
    forwardProposals: true
    transferTimeout: 330
    electionTimeout: [109, 165]
    clockDriftBound: 5000ppm
  mixed:
    [
      { leaseReads: true, electionTimeout: [109, 165] },
      { leaseReads: true, electionTimeout: [327, 495] },
      { leaseReads: true, electionTimeout: [218, 330] },
    ]
  snapshot: { everyEntries: 10, keep: 5 }
  turn: 5ms
  state: disk
  unbound: true
network:
  latency: { minimum: 1250us, mean: 5ms }
  asymmetry: 4817360ppm
  drop: 1%
  duplicate: 30%
  reorder: 3%
  reorderWindow: 2ms
  corrupt: 6360ppm
  truncate: 9832ppm
  capacity: 44
disk:
  write: { distribution: bimodal, minimum: 2us, mean: 10us }
  fsync: { distribution: bimodal, minimum: 20us, mean: 100us }
  read: { distribution: bimodal, minimum: 10us, mean: 50us }
  crash: { kept: 2, dropped: 2, torn: 3 }
clocks:
  n1: { offset: 7311509us, drift: -5000ppm }
  n2: { offset: 4167903us, drift: 5000ppm }
  n3: { offset: 1489386us, drift: 5000ppm }
  n4: { offset: 5409810us, drift: 5000ppm }
  n5: { offset: 9204714us, drift: 5000ppm }
workload:
  mix: { get: 1, put: 4, cas: 1, delete: 1, expire: 1, batch: 1, any: 2 }
  reads: { linearizable: 4, lease: 3, stale: 1 }
  valueBytes: 1
  timeout: 692696us
  retries: 1
  duplicates: 118762ppm
  sessionless: 435375ppm
  visitors: 15%
  strangers: 0%
  rate: 36
  for: 6s
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { id: 3, at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { id: 4, at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { id: 5, at: 1945519us, for: 1181347us, partition: { shape: majorities-ring } }
  - { id: 6, at: 2530372us, disk-error: { target: leader, operation: read, restart: 1305576us } }
  - { id: 7, at: 2481195us, for: 1216966us, stranded: { with: term, count: 20 } }
  - { id: 8, at: 1871562us, for: 1826599us, partition: { shape: random-pair } }
  - { id: 9, at: 1629391us, for: 2068770us, network: { corrupt: 31094ppm } }
  - { id: 10, at: 2564041us, replace: { target: follower } }
  - { id: 12, at: 5557270us, add: { role: voter } }
  - { id: 13, at: 5604709us, crash: { when: behind-snapshot, within: 10s, restart: 1ms } }
