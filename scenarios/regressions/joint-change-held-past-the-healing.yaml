# An operator asks for an explicit joint change just before the faults end. The majority guard holds
# the request while a follower catches up, so it takes effect after the liveness phase has looked for
# a joint configuration. The phase must still leave it, or the drill's changes are refused (L8).
name: joint change held past the healing
story: A joint change that the leader has held takes effect after the healing. It is left before the drill.
seeds: [3, 4, 6]
cluster:
  voters: 3
  raft: { electionTimeout: [1000, 1200], maxAppendEntries: 1, maxInflightMessages: 1 }
network: { latency: 2ms }
workload: { clients: 5, rate: 100, keys: 1, for: 3s }
drill: true
faults:
  - { at: 2s, partition: { around: follower }, for: 900ms }
  - { at: 2999ms, joint-change: { add: [new], remove: [follower], leave: 1s } }
