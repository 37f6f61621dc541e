# n5 has lost its disk and votes under its old id. By the time its slow vote for n2 arrives, n2
# leads and n5 has been replaced. No configuration binds that id any more, but its messages must
# still be ignored.
name: late vote
story: A member votes after losing its disk, and is replaced before the vote arrives. The vote must not count.
cluster: { voters: 5, raft: { preVote: false, checkQuorum: false, electionTimeout: [1000, 2000] } }
network: { latency: 2ms }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 10s }
faults:
  - { at: 100ms, campaign: n1 }
  - { at: 1s, network: { from: n5, to: n2, latency: 1500ms }, for: 3s }
  - { at: 2s, amnesia: n5 }
  - { at: 2900ms, campaign: n2 }
