# A stalled disk still has writes pending at the end of the run. S22 must not mistake them for a
# list that grows without bound.
name: stalled to the end
story: A leader is cut off with many entries while its disk is stalled.
seeds: [1521]
cluster:
  {
    voters: 3,
    raft:
      {
        forwardProposals: true,
        transferTimeout: 244,
        electionTimeout: [85, 122],
        clockDriftBound: 5000ppm,
      },
    snapshot: { everyEntries: 200 },
    state: disk,
    unbound: true,
    turn: 0,
  }
network: { latency: { minimum: 166us, mean: 1ms }, truncate: 6123ppm }
disk:
  {
    write: { distribution: exponential, minimum: 20us, mean: 100us },
    fsync: { distribution: exponential, minimum: 200us, mean: 1ms },
    read: { distribution: exponential, minimum: 100us, mean: 500us },
    crash: { kept: 3, dropped: 1, torn: 3 },
  }
clocks: { n1: { drift: 5000ppm }, n2: { drift: -5000ppm }, n3: { drift: 1099ppm } }
workload:
  {
    keys: 1,
    mix: { put: 5, cas: 3, delete: 2, batch: 1, increment: 2 },
    reads: { linearizable: 3 },
    valueBytes: 8,
    timeout: 1008ms,
    sessionless: 270037ppm,
    readers: 60%,
    visitors: 30%,
    strangers: 0%,
    sessionTimeout: 10s,
    clients: 8,
    rate: 36,
    for: 12s,
  }
liveness: false
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { at: 2083086us, crash: { target: leader, when: elected, restart: 500ms } }
  - { at: 1911700us, for: 1679616us, clog: {} }
  - { at: 2058060us, for: 1461962us, client-storm: { rate: 500% } }
  - { at: 1836742us, crash: { when: behind-snapshot, within: 10s, restart: 2s } }
  - { at: 4683875us, crash: { when: candidate, restart: 1s } }
  - { at: 5120913us, for: 558578us, network: { reorder: 274219ppm, reorderWindow: 125313us } }
  - { at: 4850913us, peer-down: { alarm: wrong, to: follower, restart: 1146646us } }
  - {
      at: 4838375us,
      crash: { target: follower, disk: dropped, when: persist-pending, restart: 1s },
    }
  - { at: 7321561us, add: { role: voter } }
  - { at: 7463551us, replace: { target: follower } }
  - { at: 6941896us, for: 1518482us, partition: { shape: isolate-leader, direction: outbound } }
  - { at: 6783428us, for: 1676950us, stranded: { with: term, count: 20 } }
  - { at: 10130563us, remove: { target: leader } }
  - { at: 9936749us, for: 940121us, stranded: { count: 100, stall: 4500ms } }
  - { at: 10082566us, for: 963920us, pause: { target: follower } }
