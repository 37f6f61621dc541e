# Figure 8, step (e): had n1 replicated an entry of its own term 4 to a majority before it crashed,
# everything before it would be committed too, and n5 could not be elected any more.
name: figure 8, committed
story: The old entry is followed by one of the leader's own term on a majority. Now both are committed, and n5 cannot win.
cluster:
  voters: 5
  raft:
    electionTimeout: [1000, 600000]
    heartbeatInterval: 100
    preVote: false
    checkQuorum: false
    maxAppendEntries: 1
    maxInflightMessages: 1
  logs: { n1: [1], n2: [1], n3: [1], n4: [1], n5: [1] }
network: { latency: 10ms }
disk: { fsync: 500us, crash: { kept: 1, dropped: 0, torn: 0 } }
workload: { kind: none, for: 14s }
liveness: false
faults:
  - { at: 1500ms, partition: { groups: [[n1], [n3, n4, n5]], types: [AppendEntries] }, for: 600ms }
  - { at: 1550ms, campaign: n1 }
  - { at: 2s, crash: n1, disk: kept, restart: 2s }
  - {
      at: 3200ms,
      partition: { groups: [[n5], [n1, n2, n3, n4]], types: [AppendEntries] },
      for: 600ms,
    }
  - { at: 3250ms, campaign: n5 }
  - { at: 3500ms, crash: n5, disk: kept, restart: 4s }
  - { at: 5s, partition: { groups: [[n1], [n4]], types: [AppendEntries] }, for: 1s }
  - { at: 5s, campaign: n1 }
  - { at: 5100ms, campaign: n1 }
  # (e) This time the connection holds until term 4's own entry is on n1, n2 and n3.
  - { at: 5600ms, crash: n1, disk: kept, restart: 5s }
  - { at: 8s, campaign: n5 }
  - { at: 8100ms, campaign: n5 }
  - { at: 8200ms, campaign: n5 }
