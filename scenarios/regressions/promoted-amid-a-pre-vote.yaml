# Found by swarm seed 67258 (S13). A leader that hands over cannot promote a learner; once the
# handing over is given up it does so in whatever step comes next, and that was a PreVote. It
# appended the change in that step, and the rule took that for a PreVote that changes durable state.
# The core did what it promises: term and vote stayed, and the entry would have been the same in any
# other step. The rule lets a leader append now (sim/src/properties/s13-disruption.ts). Failed under
# seeds 19, 35, 42, 47, 48.
name: promoted amid a pre-vote
story: Members that hear nobody ask for pre-votes all the time. Meanwhile leadership is handed over to no avail while a learner catches up, which is promoted after.
cluster:
  {
    voters: 5,
    raft:
      { autoPromote: true, electionTimeout: [100, 200], heartbeatInterval: 60, checkQuorum: false },
  }
network: { latency: { minimum: 10ms, mean: 30ms } }
workload: { kind: kv, clients: 1, rate: 5, for: 12s }
faults:
  - { at: 1s, for: 11s, partition: { around: n4, direction: inbound } }
  - { at: 1s, for: 11s, partition: { around: n5, direction: inbound } }
  - { at: 3000ms, add: {} }
  - { at: 3060ms, transfer: { to: follower, late: 1500ms } }
  - { at: 5000ms, add: {} }
  - { at: 5090ms, transfer: { to: follower, late: 1500ms } }
  - { at: 7000ms, add: {} }
  - { at: 7120ms, transfer: { to: follower, late: 1500ms } }
  - { at: 9000ms, add: {} }
  - { at: 9150ms, transfer: { to: follower, late: 1500ms } }
