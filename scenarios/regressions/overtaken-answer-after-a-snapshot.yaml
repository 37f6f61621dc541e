# A learner has installed a snapshot, and the leader waits for the answer to its probe. An answer of
# an earlier round arrives first. It needs no reaction, so S22.catch-up must not demand one.
name: overtaken answer after a snapshot
story: Answers from before a snapshot arrive after it is installed. The leader sends entries once its probe is answered.
seeds: [31]
cluster:
  {
    voters: 1,
    learners: 4,
    snapshot: { everyEntries: 1, keep: 0 },
    raft: { heartbeatInterval: 10 },
  }
network: { reorder: 70%, reorderWindow: 200ms, duplicate: 30% }
disk: { read: 30ms }
workload: { kind: register, clients: 4, rate: 10, mix: { get: 1, put: 1 }, for: 3s }
liveness: false
