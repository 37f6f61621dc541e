# {1,2} becomes {2}: the leader n1 removes itself, and crashes while only it has that entry. n2
# needs n1's vote, and n1 will not vote for a shorter log. So n1 must campaign although it is not in
# its own latest configuration, win with n2's vote, and replicate the entry (dissertation 4.2.2). If
# only voters campaigned, this would deadlock.
name: leader removes itself
story: In a cluster of two the leader removes itself and crashes before the other one knows. They must not deadlock.
cluster: { voters: 2 }
workload: { kind: kv, clients: 3, rate: 40, for: 12s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, partition: { groups: [[n1], [n2]], types: [AppendEntries] }, for: 200ms }
  - { at: 2010ms, remove: n1 }
  - { at: 2100ms, crash: n1, disk: kept, restart: 500ms }
