# The bug that Ongaro reported on raft-dev in July 2015 in the dissertation's single-server changes
# (4.1). Two leaders start from {1 2 3 4}: n1 (term 1) adds n5 and tells only n5; n2 (term 2)
# removes n1 and tells only n3. Majorities of {1 2 3 4 5} and {2 3 4} need not meet. The remedy: a
# leader changes the configuration only once an entry of its own term is committed. n2 cannot get
# that far here, so its change has to wait; if it does not, n2's change is committed by n2 and n3,
# and then lost when n1 leads term 3 by the votes of n4 and n5.
name: single-server bug
story: Two leaders change the membership by one server each, from the same configuration. The second has to wait for a commit in its own term.
cluster:
  voters: 4
  raft:
    { electionTimeout: [1000, 600000], heartbeatInterval: 100, preVote: false, checkQuorum: false }
network: { latency: 10ms }
disk: { fsync: 500us }
workload: { kind: none, for: 14s }
liveness: false
faults:
  - { at: 1200ms, campaign: n1 }
  # n1 adds n5, and only n5 hears of it.
  - { at: 2s, partition: { groups: [[n1], [n2], [n3], [n4]] }, for: 1500ms }
  - { at: 2050ms, add: n5, role: voter }
  # n2 leads term 2 by the votes of n3 and n4 and removes n1. n4 gets none of its entries.
  - { at: 3500ms, partition: { groups: [[n1, n5], [n2, n3, n4]] }, for: 1500ms }
  - { at: 3500ms, partition: { groups: [[n2], [n4]], types: [AppendEntries] }, for: 3s }
  - { at: 3600ms, campaign: n2 }
  - { at: 3650ms, remove: n1 }
  # n1, restarted meanwhile, finds n4 and n5. In term 2 n4 has voted for n2 already, so it takes a
  # second campaign.
  - { at: 4s, crash: n1, disk: kept, restart: 300ms }
  - { at: 5s, partition: { groups: [[n1, n4, n5], [n2, n3]] }, for: 2s }
  - { at: 5100ms, campaign: n1 }
  - { at: 5300ms, campaign: n1 }
  # Together again: the member that is ahead repairs the logs of the others.
