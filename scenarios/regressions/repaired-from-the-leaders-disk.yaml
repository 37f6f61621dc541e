# A follower loses its state and its log, and gets a snapshot and then entries from the leader's
# disk. S22 must not rely on what the follower acknowledged before the damage.
name: repaired from the leader's disk
story: Damage destroys the state of a follower. It is sent a snapshot, and then entries that the leader has only on its disk.
seeds: [1412]
cluster:
  learners: 2
  raft:
    preVote: false
    maxAppendEntries: 2
    maxAppendBytes: 64
    maxEntryBytes: 256
    maxUncommittedBytes: 256
    maxLogBytes: 65536
    snapshotChunkBytes: 256
    forwardProposals: true
    transferTimeout: 600
    clockDriftBound: 5%
  snapshot: { everyEntries: 500, storedBytes: 1000 }
  state: disk
network: { asymmetry: 3242006ppm, corrupt: 7346ppm }
disk: { crash: { kept: 3, dropped: 2, torn: 2 } }
clocks:
  n1: { offset: 6943344us, drift: 5% }
  n2: { offset: 6813858us, drift: 5% }
  n3: { offset: 2819863us, drift: -5% }
  n4: { offset: 9361152us, drift: 5% }
  n5: { offset: 7261797us, drift: -5% }
  n6: { offset: 2699139us, drift: 5% }
  n7: { offset: 7937368us, drift: -24067ppm }
workload:
  kind: locks
  keys: 1
  skew: 30%
  mix: { get: 4, put: 8, expire: 1 }
  reads: { linearizable: 4 }
  valueBytes: 8
  timeout: 577816us
  retries: 0
  duplicates: 193688ppm
  sessionless: 242353ppm
  visitors: 30%
  strangers: 0%
  sessionTimeout: 3s
  clients: 1
  rate: 58
  for: 18s
faults:
  - { id: 3, at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { id: 4, at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { id: 5, at: 1252504us, for: 1568303us, partition: { shape: majorities-ring } }
  - { id: 10, at: 7009874us, for: 1362708us, partition: { shape: bridge, direction: inbound } }
  - { id: 11, at: 10139218us, remove: { target: leader } }
  - {
      id: 12,
      at: 9436731us,
      crash: { target: follower, disk: dropped, when: persist-pending, restart: 200ms },
    }
  - { id: 13, at: 9474606us, remove: {} }
  - { id: 14, at: 10097001us, for: 815601us, network: { duplicate: 66792ppm } }
  - { id: 15, at: 12890380us, for: 1241022us, pause: { target: follower } }
  - { id: 17, at: 13583087us, add: { role: voter } }
  - { id: 19, at: 16199927us, bit-rot: { target: follower, restart: 258645us } }
