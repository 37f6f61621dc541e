# A member that is loading a snapshot only reports which entries it has. The leader compacts its log
# while such an answer is in flight. It must then send the entries that follow, not another
# snapshot.
name: compacted before the answer
story: The leader compacts its log between a probe and the answer of a member that may not acknowledge yet. It must still understand the answer.
seeds: [25]
cluster:
  {
    voters: 1,
    learners: 2,
    state: memory,
    snapshot: { everyEntries: 2, keep: 0, storedBytes: 0 },
    turn: 0,
    unbound: false,
  }
network: { latency: 20ms, duplicate: 30% }
disk: { read: 20ms }
workload: { kind: register, clients: 4, rate: 40, mix: { get: 1, put: 1 }, for: 3s }
liveness: false
faults:
  - { at: 0s, partition: { groups: [[n1], [n2, n3]] }, for: 500ms }
  - { at: 500ms, disk-slow: n2, factor: 10, for: 2s }
