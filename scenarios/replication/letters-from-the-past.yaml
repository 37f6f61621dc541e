# All messages of a leader are held while the others elect a new one, and arrive together two terms
# later. A reply counts only in the term of its request (Figure 2).
name: letters from the past
story: A leader's messages arrive seconds late, all together, in a later term. They change nothing.
cluster: { voters: 5 }
workload: { kind: kv, clients: 5, rate: 60, for: 18s }
faults:
  # The first time no election succeeds, so they reach members that know no other leader.
  - { at: 1s, hold: leader, direction: outbound, for: 450ms }
  - at: 1s
    partition: { groups: [[n1], [n2], [n3], [n4], [n5]], types: [RequestVoteReply] }
    for: 500ms
  - { at: 2s, hold: leader, direction: outbound, for: 2s }
  - { at: 6s, hold: leader, direction: inbound, for: 2s }
  - { at: 10s, hold: all, for: 1500ms }
  - { at: 13s, swizzle: { fraction: 60%, spread: 800ms }, for: 2s }
