# A transfer keeps the leader in a joint configuration, and times out. The leader must leave that
# configuration in the same step, and not wait for its next input.
name: joint left after a failed transfer
story: The end of a transfer wakes the change that it held back.
seeds: [1, 2, 3]
cluster:
  {
    voters: 5,
    raft: { transferTimeout: 300, checkQuorum: false, electionTimeout: [2000, 3000] },
    force: true,
  }
network: { latency: 10ms }
workload: { kind: none, for: 2s }
liveness: false
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 995ms, crash: n2 }
  - { at: 1s, joint-change: { remove: [n5] } }
  - { at: 1005ms, transfer: n2 }
