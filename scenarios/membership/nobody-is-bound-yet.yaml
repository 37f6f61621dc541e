# The first members of a cluster are named by flags, and flags survive the loss of a disk. While
# they still meet, one of them forgets everything and comes again with the same flags: n1 has
# written down its old disk, n3 only its new one. Neither ever becomes a voter; the others go on as
# soon as they have met.
name: nobody is bound yet
story: A first member forgets everything while the cluster is being founded. What it says under its new disk is not taken for its own.
cluster:
  { voters: 3, unbound: true, raft: { electionTimeout: [1000, 2000], heartbeatInterval: 400 } }
network: { latency: 5ms }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 8s }
faults:
  - { at: 0s, partition: { groups: [[n2], [n3]] }, for: 30ms }
  - { at: 8ms, amnesia: n2 }
  - { at: 2s, crash: leader, restart: 500ms }
