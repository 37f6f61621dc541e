# n3's disk is full, and a new term begins that it cannot write down. It could ask nobody for a read
# index, and left its clients' reads without an answer.
name: reads beside a full disk
story: A member cannot write, and leadership changes. Clients that go on reading there are told to ask another member.
cluster: { voters: 3 }
workload: { kind: kv, clients: 12, rate: 60, readers: 80%, reads: { linearizable: 1 }, for: 15s }
faults:
  - { at: 3s, transfer: n1 }
  - { at: 4s, disk-full: n3, for: 10s }
  - { at: 5s, transfer: n2 }
