# Found by swarm seed 15098 (L1). Timeouts differ by no more than a message takes, and nobody asks
# for pre-votes. Two of the healed voters do not know the latest configuration, cannot win, and were
# first to campaign in every term. A member that has voted for a candidate with an older log now
# gives way to a better one (packages/core/src/election.ts). Failed under seeds 10, 16, 20.
name: first in every term
story: Two voters miss a change of members. They campaign first in every term, and let the one win that knows of it.
cluster: { voters: 5, raft: { preVote: false, electionTimeout: [57, 58] } }
workload: { kind: none, for: 6s }
faults:
  - { at: 2s, partition: { groups: [[n1, n2], [n3, n4, n5, n6, n7]] }, for: 4s }
  - { at: 3s, joint-change: { add: [new, new], remove: [n1, follower] } }
