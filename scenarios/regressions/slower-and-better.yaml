# PreVote is off, and members have different election timeouts. A voter that lacks the latest
# configuration cannot win. It must give way to a better candidate for longer than its own short
# timeout, or it would campaign first in every term (L1).
name: slower and better
story: A voter misses a membership change, and campaigns more often than the member that knows of it. That member must still be elected.
seeds: [1, 3, 5]
cluster:
  {
    voters: 3,
    raft: { preVote: false },
    mixed: [{ electionTimeout: [400, 440] }, { electionTimeout: [100, 110] }],
    force: true,
  }
workload: { kind: none, for: 2s }
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 800ms, partition: { groups: [[n3], [n1, n2, n4]] }, for: 1200ms }
  - { at: 1s, joint-change: { add: [new], remove: [n2] } }
