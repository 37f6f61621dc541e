# Found by swarm seed 5421 (L2). The last phase chose whom to heal by the configurations there were,
# and cut a learner off. The leader, told by it a moment before that it had caught up, then made a
# voter of it by itself, and waited for it for ever. The demand was wrong: whoever may yet be
# promoted counts as a voter now when the core is chosen (sim/src/raft/liveness.ts). Before, 6 of 40
# seeds failed.
name: promoted too late
story: A learner comes back as the faults end, and the leader makes a voter of it by itself. The core that is healed can live with that.
cluster: { voters: 1, learners: 1, raft: { autoPromote: true } }
network: { latency: 30ms }
workload: { kind: kv, clients: 2, rate: 40, for: 3s }
faults:
  - { at: 0s, partition: { shape: isolate, target: n2 }, for: 2900ms }
