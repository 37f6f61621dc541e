# An operator must not retry once the faults have ended. Here a retry would begin an explicit joint
# change that nobody ends, and the leader would refuse the drill's changes.
name: drill in a joint configuration
story: A partition delays the answer to a joint change until the faults have ended.
seeds: [24]
drill: true
cluster: { voters: 5, raft: { electionTimeout: [150, 300] }, force: true }
workload: { kind: kv, clients: 2, rate: 20, for: 2s }
faults:
  - { at: 1895ms, for: 105ms, partition: { shape: isolate, target: leader } }
  - { at: 1900ms, joint-change: { add: [new], remove: [follower], leave: 200ms } }
