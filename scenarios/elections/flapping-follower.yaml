# A follower is cut off again and again and campaigns each time it is alone. With PreVote its return
# must not depose a leader that everyone else hears (dissertation 9.6).
name: flapping follower
story: A follower comes and goes. The cluster must not change its leader each time it returns.
cluster: { voters: 3, raft: { preVote: true, checkQuorum: true } }
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 2s, partition: { around: follower }, for: 1500ms }
  - { at: 5s, partition: { around: follower }, for: 1500ms }
  - { at: 8s, partition: { around: follower }, for: 1500ms }
  - { at: 11s, partition: { around: follower }, for: 1500ms }
