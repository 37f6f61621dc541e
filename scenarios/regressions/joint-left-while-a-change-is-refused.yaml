# In one step a transfer ends, a membership change is refused, and the leader leaves its joint
# configuration. S23 must not mistake that entry for the refused change.
#
# Seeds: 4107
name: joint left while a change is refused
story: An entry that follows a refusal is not the change that was requested.
cluster:
  {
    voters: 6,
    learners: 1,
    raft:
      {
        maxInflightMessages: 1,
        maxInflightBytes: 64,
        forwardProposals: true,
        transferTimeout: 600,
        clockDriftBound: 20%,
      },
    mixed:
      [
        { leaseReads: false, electionTimeout: [150, 300] },
        { leaseReads: false, electionTimeout: [600, 1200] },
        { leaseReads: false, electionTimeout: [300, 600] },
      ],
    snapshot: { everyEntries: 200 },
    turn: 1ms,
    state: disk,
  }
network:
  {
    latency: { distribution: exponential, minimum: 333us, mean: 1ms },
    asymmetry: 3126210ppm,
    reorder: 30%,
    reorderWindow: 10ms,
    corrupt: 1311ppm,
    truncate: 2880ppm,
  }
disk: { crash: { kept: 1, dropped: 0, torn: 2 } }
clocks:
  {
    n1: { offset: 8241961us },
    n2: { offset: 5729870us },
    n3: { offset: 4840702us },
    n4: { offset: 5835131us },
    n5: { offset: 9696153us },
    n6: { offset: 3611349us },
    n7: { offset: 121367us },
  }
workload:
  {
    kind: register,
    keys: 1,
    skew: 30%,
    mix: { get: 7, put: 7, cas: 1 },
    reads: { linearizable: 3 },
    valueBytes: 64,
    timeout: 2025016us,
    visitors: 30%,
    strangers: 5%,
    sessionTimeout: 3s,
    clients: 6,
    rate: 56,
    for: 22311ms,
  }
liveness: false
faults:
  - { at: 500ms, crash: { when: rows-filling, within: 20s, restart: 50ms } }
  - { at: 1s, crash: { when: contents-pending, within: 20s, restart: 50ms } }
  - { at: 1500ms, crash: { when: contents-moving, within: 20s, restart: 50ms } }
  - { at: 2s, crash: { when: rows-clearing, within: 20s, restart: 50ms } }
  - { at: 3s, crash: { when: rows-pending, restart: 50ms } }
  - { at: 1653003us, for: 468599us, stranded: { count: 20, stall: 4500ms } }
  - { at: 1729923us, for: 1094001us, network: { reorder: 130245ppm, reorderWindow: 441110us } }
  - { id: 8, at: 6171048us, backup: { target: leader, pause: 0s } }
  - { id: 9, at: 9021827us, crash: { disk: kept, when: persist-pending, restart: 500ms } }
  - { id: 10, at: 8874037us, for: 3642754us, clock-drift: { drift: 1% } }
  - { id: 11, at: 8847132us, crash: { when: candidate, restart: 1ms } }
  - { id: 12, at: 8903955us, remove: {} }
  - { id: 15, at: 11326946us, for: 1241786us, network: { capacity: 2 } }
  - { id: 16, at: 13359699us, add: {} }
  - { id: 17, at: 13232901us, replace: { target: leader } }
  - { id: 18, at: 13865750us, crash: { target: leader, when: elected, restart: 1ms } }
  - { id: 19, at: 13787939us, crash-all: { disk: torn, restart: 574754us, spread: 482399us } }
  - { id: 20, at: 17311910us, crash: { target: follower, disk: dropped, restart: 2s } }
  - { id: 21, at: 17407006us, crash: { target: leader, when: uncommitted, restart: 1s } }
  - {
      id: 22,
      at: 17129901us,
      for: 2010026us,
      partition: { shape: minority-third, direction: outbound },
    }
  - { id: 23, at: 20067665us, amnesia: { target: follower } }
  - {
      id: 24,
      at: 19935835us,
      for: 837743us,
      partition: { shape: isolate, target: random, direction: outbound },
    }
  - { id: 26, at: 22009299us, remove: { target: leader } }
  - { id: 28, at: 21697542us, for: 613458us, stranded: { with: term, count: 100 } }
