# A transfer keeps the leader in a joint configuration, and times out during a pause. In its next
# step the leader refuses a membership change, and leaves the joint configuration. S23 must not
# mistake that entry for the refused change.
name: joint left while a change is refused
story: An entry that follows a refusal is not the change that was requested.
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
  - { at: 1290ms, pause: n1, for: 30ms }
  - { at: 1290ms, remove: n4 }
