# n1 leads, and only n2 acknowledges a tail of entries that are never committed. n3 leads and
# overwrites them. Then n1 leads again with a shorter log, while n2 receives nothing and its old
# acknowledgements arrive late. Acknowledgements from an earlier term must not count.
name: leader again
story: A leader is deposed and elected again. Neither its old progress records nor late answers from its old term may count.
cluster:
  voters: 5
  raft:
    { electionTimeout: [1000, 600000], heartbeatInterval: 100, preVote: false, checkQuorum: false }
network: { latency: 5ms }
disk: { fsync: 500us }
workload: { kind: kv, clients: 12, rate: 300, mix: { put: 1, get: 0 }, timeout: 1500ms, for: 13s }
liveness: false
faults:
  - { at: 1200ms, campaign: n1 }
  # n1 and n2 by themselves: each client's request ends up in their logs, and none is committed.
  - { at: 2s, partition: { groups: [[n1, n2], [n3, n4, n5]] }, for: 500ms }
  - { at: 2300ms, clients-cut: all, for: 2s }
  - { at: 2400ms, campaign: n3 }
  # Together again under n3, whose log is short.
  # n1 once more. Only n3 gets its entries.
  - { at: 2850ms, partition: { groups: [[n1], [n2, n4, n5]], types: [AppendEntries] }, for: 500ms }
  - { at: 2900ms, campaign: n1 }
  # The same again, once clients have found n1 again, but what n2 acknowledges is held until n1
  # leads the second time.
  - { at: 9s, partition: { groups: [[n1, n2], [n3, n4, n5]] }, for: 500ms }
  - { at: 9s, hold: n2, direction: outbound, for: 950ms }
  - { at: 9300ms, clients-cut: all, for: 2s }
  - { at: 9400ms, campaign: n3 }
  - { at: 9850ms, partition: { groups: [[n1], [n2, n4, n5]], types: [AppendEntries] }, for: 500ms }
  - { at: 9900ms, campaign: n1 }
