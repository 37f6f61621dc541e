# n5 has lost its disk and votes under its old id. Its vote for n2 is slow, and by the time it
# arrives n2 leads and n5 has been replaced: no configuration binds that id any more, and still
# nobody may listen to it.
name: late vote
story: A member without its memory votes and is replaced before the vote arrives. It is not listened to.
cluster: { voters: 5, raft: { preVote: false, checkQuorum: false, electionTimeout: [1000, 2000] } }
network: { latency: 2ms }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 10s }
faults:
  - { at: 100ms, campaign: n1 }
  - { at: 1s, network: { from: n5, to: n2, latency: 1500ms }, for: 3s }
  - { at: 2s, amnesia: n5 }
  - { at: 2900ms, campaign: n2 }
