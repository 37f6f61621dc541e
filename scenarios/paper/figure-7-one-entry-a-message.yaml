# Figure 7 with one entry per message and one message in flight. The connection to each follower is
# cut once while its log is being repaired. A late answer about an index that the leader has passed
# must not move its progress back or forward.
name: figure 7, one entry a message
story: The logs of the six followers in Figure 7 are repaired one entry at a time, over links that fail meanwhile.
cluster:
  voters: 7
  raft:
    {
      electionTimeout: [3000, 6000],
      heartbeatInterval: 100,
      preVote: false,
      maxAppendEntries: 1,
      maxInflightMessages: 1,
    }
  logs:
    n1: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6]
    n2: [1, 1, 1, 4, 4, 5, 5, 6, 6]
    n3: [1, 1, 1, 4]
    n4: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]
    n5: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]
    n6: [1, 1, 1, 4, 4, 4, 4]
    n7: [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]
  terms: { n1: 7, n2: 7, n3: 7, n4: 7, n5: 7, n6: 7, n7: 7 }
network: { latency: 5ms, duplicate: 20%, reorder: 20%, reorderWindow: 40ms }
workload: { kind: kv, clients: 3, rate: 20, for: 14s }
faults:
  - { at: 200ms, campaign: n1 }
  - { at: 240ms, partition: { groups: [[n1], [n3, n5, n7]] }, for: 300ms }
  - { at: 260ms, hold: n1, direction: inbound, for: 200ms }
  - { at: 600ms, partition: { groups: [[n1], [n2, n4, n6]] }, for: 300ms }
