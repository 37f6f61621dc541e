# A follower is cut off repeatedly, and campaigns each time. With PreVote, its return must not
# depose a leader that all others can reach (dissertation 9.6).
name: flapping follower
story: A follower comes and goes. The cluster must not change its leader each time it returns.
cluster: { voters: 3, raft: { preVote: true, checkQuorum: true } }
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 2s, partition: { around: follower }, for: 1500ms }
  - { at: 5s, partition: { around: follower }, for: 1500ms }
  - { at: 8s, partition: { around: follower }, for: 1500ms }
  - { at: 11s, partition: { around: follower }, for: 1500ms }
