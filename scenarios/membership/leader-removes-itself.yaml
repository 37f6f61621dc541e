# {1,2} becomes {2}: leader n1 removes itself, has that entry alone, and crashes. n2 cannot win
# without n1's vote, and n1 will not vote for a shorter log: so n1, though it is not in its own
# latest configuration, has to campaign, win with n2's vote alone, and hand the entry over
# (dissertation 4.2.2). A member that only campaigns when it counts deadlocks here.
name: leader removes itself
story: In a cluster of two the leader removes itself and crashes before the other one knows. They must not deadlock.
cluster: { voters: 2 }
workload: { kind: kv, clients: 3, rate: 40, for: 12s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, partition: { groups: [[n1], [n2]], types: [AppendEntries] }, for: 200ms }
  - { at: 2010ms, remove: n1 }
  - { at: 2100ms, crash: n1, disk: kept, restart: 500ms }
