# Like late-vote, but the member that loses its disk is not an initial one. It replaced n5, so only
# configuration entries ever bound its id to a disk.
name: late vote of a newcomer
story: A member that joined later votes after losing its disk, and is replaced before the vote arrives. The vote must not count.
cluster: { voters: 5, raft: { preVote: false, checkQuorum: false, electionTimeout: [1000, 2000] } }
network: { latency: 2ms }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 12s }
faults:
  - { at: 100ms, campaign: n1 }
  - { at: 500ms, replace: { target: n5, with: n6 } }
  - { at: 3s, network: { from: n6, to: n2, latency: 1500ms }, for: 3s }
  - { at: 4s, amnesia: n6 }
  - { at: 4900ms, campaign: n2 }
