# A follower has installed a snapshot. It refuses a round that says nothing about its log, and its
# answer to the next round follows at once. The leader need not send entries in between (S22).
name: a round before the entries
story: A member has installed its snapshot and refuses an empty round. The leader sends entries after the next answer.
seeds: [1]
cluster:
  { voters: 1, learners: 2, state: memory, snapshot: { everyEntries: 1, keep: 0 }, unbound: false }
network: { latency: 20ms, duplicate: 30% }
disk: { read: 20ms }
workload: { kind: register, clients: 4, rate: 10, mix: { get: 6, put: 1 }, for: 3s }
liveness: false
faults:
  - { at: 0s, partition: { groups: [[n1], [n2, n3]] }, for: 500ms }
  - { at: 500ms, disk-slow: n2, factor: 100, for: 2s }
