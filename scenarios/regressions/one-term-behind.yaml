# n1 is removed, but only n3 knows it when the leader is lost. n1 keeps campaigning, and n4 adopts
# its terms. Only n3 can win, but not if it always campaigns in a term that n4 has left. So the
# terms of removed members must count while there is no leader (L1).
name: one term behind
story: A member that does not know of its removal keeps campaigning. The only member that can win adopts its terms, and wins.
seeds: [6]
cluster:
  voters: 4
  raft: { preVote: false, checkQuorum: false, heartbeatInterval: 50 }
  mixed:
    - { electionTimeout: [1000, 1200] }
    - { electionTimeout: [200, 250] }
    - { electionTimeout: [1000, 1200] }
    - { electionTimeout: [1000, 1200] }
  force: true
network: { latency: 1ms }
workload: { kind: none, for: 3s }
faults:
  - { at: 10ms, campaign: n2 }
  - { at: 2s, partition: { groups: [[n1, n4], [n2, n3]] }, for: 1s }
  - { at: 2s, partition: { groups: [[n2], [n3]], types: [AppendEntriesReply] }, for: 1s }
  - { at: 2010ms, remove: n1 }
  - { at: 2100ms, wipe: { target: n2, rejoin: 1m } }
