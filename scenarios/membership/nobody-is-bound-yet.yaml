# The initial members are named by flags, which survive the loss of a disk. During bootstrap, one of
# them loses its disk and restarts with the same flags: n1 has recorded its old incarnation, and n3
# only its new one. Neither incarnation may become a voter. The other members continue once they
# have met.
name: nobody is bound yet
story: An initial member loses its disk during bootstrap. Its new incarnation must not be taken for the old one.
cluster:
  { voters: 3, unbound: true, raft: { electionTimeout: [1000, 2000], heartbeatInterval: 400 } }
network: { latency: 5ms }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 8s }
faults:
  - { at: 0s, partition: { groups: [[n2], [n3]] }, for: 30ms }
  - { at: 8ms, amnesia: n2 }
  - { at: 2s, crash: leader, restart: 500ms }
