# Election timeouts differ by less than a message's latency, and PreVote is off. Two healed voters
# lack the latest configuration and cannot win, but campaign first in every term. A member that
# voted for a candidate with an older log must give way to a better one (L1).
name: first in every term
story: Two voters miss a membership change, and campaign first in every term. The member that knows of the change must still win.
seeds: [10, 16, 20]
cluster: { voters: 5, raft: { preVote: false, electionTimeout: [57, 58] }, force: true }
workload: { kind: none, for: 6s }
faults:
  - { at: 2s, partition: { groups: [[n1, n2], [n3, n4, n5, n6, n7]] }, for: 4s }
  - { at: 3s, joint-change: { add: [new, new], remove: [n1, follower] } }
