# A TimeoutNow is delayed beyond the liveness phase, and its receiver rightly takes over. The drill
# demands that the leader stays, so it must wait for such messages first.
name: drill after a delayed transfer
story: A transfer of leadership times out, and its last message is still in transit when the drill begins.
seeds: [2]
blackBox: false
drill: true
cluster: { voters: 3, raft: { transferTimeout: 100ms } }
workload: { for: 1s, rate: 1, clients: 1 }
faults:
  - { at: 0s, campaign: n1 }
  - {
      at: 500ms,
      for: 20ms,
      network: { from: n1, to: n3, latency: { minimum: 3700ms, mean: 3720ms } },
    }
  - { at: 501ms, transfer: { to: n3 } }
