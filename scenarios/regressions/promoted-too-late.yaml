# A learner reports that it has caught up just before the liveness phase chooses the members to
# heal. The leader then promotes it automatically, and needs it for a quorum. So a member that may
# still be promoted must count as a voter in that choice (L2).
name: promoted too late
story: A learner returns as the faults end, and the leader promotes it automatically. The healed members must still have a quorum.
seeds: [1, 3]
cluster: { voters: 1, learners: 1, raft: { autoPromote: true } }
network: { latency: 30ms }
workload: { kind: kv, clients: 2, rate: 40, for: 3s }
faults:
  - { at: 0s, partition: { shape: isolate, target: n2 }, for: 2900ms }
