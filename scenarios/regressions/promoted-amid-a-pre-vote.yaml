# A leader cannot promote a learner during a transfer. Once the transfer is abandoned it promotes in
# its next step, which here handles a PreVote. Term and vote do not change, so S13 must allow the
# append.
name: promoted amid a pre-vote
story: Isolated members keep asking for pre-votes. Meanwhile a transfer fails, and a learner that has caught up is promoted afterwards.
seeds: [4]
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
