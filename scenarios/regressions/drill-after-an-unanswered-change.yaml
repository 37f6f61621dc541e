# The isolated leader answers the operator only when the drill heals it. If the operator then
# retried, the membership would change in the middle of the drill.
name: drill after an unanswered change
story: An operator asks an isolated leader to remove a member, and has no answer when the drill begins.
seeds: [3, 11, 17]
drill: true
cluster: { voters: 5, raft: { checkQuorum: false }, force: true }
workload: { for: 2s }
faults:
  - { at: 1900ms, partition: { shape: isolate-leader } }
  - { at: 1950ms, remove: {} }
