# n3's disk is full, so it cannot persist a new term or ask the new leader for a read index. It must
# still answer its clients' reads.
name: reads beside a full disk
story: A member cannot write, and leadership changes. Clients that read there are referred to another member.
seeds: [2]
cluster: { voters: 3 }
workload: { kind: kv, clients: 12, rate: 60, readers: 80%, reads: { linearizable: 1 }, for: 15s }
faults:
  - { at: 3s, transfer: n1 }
  - { at: 4s, disk-full: n3, for: 10s }
  - { at: 5s, transfer: n2 }
