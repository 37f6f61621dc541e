# Figure 8: why a leader may not commit entries of older terms by counting copies. S1 to S5 are n1
# to n5; each leader's entry is the no-op that starts its term. Latency is fixed and nobody
# campaigns by itself, so the steps happen as drawn: (a) n1 leads term 2 and its entry reaches n2
# alone. (b) n1 crashes; n5 leads term 3 by the votes of n3 and n4 and has its own entry at index 2.
# (c) n5 crashes; n1 is back, leads term 4 and brings index 2 (term 2) to n3: it is on a majority,
# and NOT committed. (d) n1 crashes; n5 leads again by the votes of n3 and n4, and overwrites index
# 2 everywhere. A leader that had committed index 2 in (c) by counting has lost a committed entry.
name: figure 8
story: An entry of an old term is on a majority and is still overwritten. No member may have considered it committed.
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
  # (a)
  - { at: 1500ms, partition: { groups: [[n1], [n3, n4, n5]], types: [AppendEntries] }, for: 600ms }
  - { at: 1550ms, campaign: n1 }
  # (b)
  - { at: 2s, crash: n1, disk: kept, restart: 2s }
  - {
      at: 3200ms,
      partition: { groups: [[n5], [n1, n2, n3, n4]], types: [AppendEntries] },
      for: 600ms,
    }
  - { at: 3250ms, campaign: n5 }
  # (c) Its first campaign is for term 3, in which n3 and n4 have voted for n5; the second is for
  # term 4.
  - { at: 3500ms, crash: n5, disk: kept, restart: 4s }
  - { at: 5s, partition: { groups: [[n1], [n4]], types: [AppendEntries] }, for: 1s }
  - { at: 5s, campaign: n1 }
  - { at: 5100ms, campaign: n1 }
  - { at: 5158ms, partition: { groups: [[n1], [n2, n3]], types: [AppendEntries] }, for: 500ms }
  # (d) Its first campaign is for term 4, in which n3 and n4 have voted for n1; the second is for
  # term 5.
  - { at: 5300ms, crash: n1, disk: kept, restart: 5s }
  - { at: 8s, campaign: n5 }
  - { at: 8100ms, campaign: n5 }
