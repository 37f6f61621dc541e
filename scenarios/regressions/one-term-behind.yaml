# Found by swarm seeds 400201 and 401261 (L1). n1 is removed, which only n3 has heard of when the
# leader is lost. n1 stands for election again and again, and n4 takes part. n3, which alone can
# win, paid no attention to n1's terms, so that it always stood in one that n4 had left. Terms of
# removed members count now where there is no leader (packages/core/src/election.ts). Before, every
# seed failed.
name: one term behind
story: Whoever was removed and not told stands for election all the time. The one member that can win hears its terms, and wins.
cluster:
  voters: 4
  raft: { preVote: false, checkQuorum: false, heartbeatInterval: 50 }
  mixed:
    - { electionTimeout: [1000, 1200] }
    - { electionTimeout: [200, 250] }
    - { electionTimeout: [1000, 1200] }
    - { electionTimeout: [1000, 1200] }
network: { latency: 1ms }
workload: { kind: none, for: 3s }
faults:
  - { at: 10ms, campaign: n2 }
  - { at: 2s, partition: { groups: [[n1, n4], [n2, n3]] }, for: 1s }
  - { at: 2s, partition: { groups: [[n2], [n3]], types: [AppendEntriesReply] }, for: 1s }
  - { at: 2010ms, remove: n1 }
  - { at: 2100ms, wipe: { target: n2, rejoin: 1m } }
