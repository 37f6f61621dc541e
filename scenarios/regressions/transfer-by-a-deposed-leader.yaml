# The target had the whole log when it acknowledged it. S12 must not blame the old leader for what
# a later one has overwritten since.
name: transfer by a deposed leader
story: A leader that does not know of its successor hands over to a member whose log that successor has cut.
seeds: [1]
cluster:
  {
    voters: 5,
    raft:
      {
        checkQuorum: false,
        electionTimeout: [150, 300],
        heartbeatInterval: 50,
        transferTimeout: 3s,
      },
  }
workload: { clients: 5, rate: 50, mix: { put: 1 }, for: 3s }
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, partition: [n1, n2], for: 1s }
  - { at: 500ms, partition: { from: n1, types: [TimeoutNow] }, for: 2s }
  - { at: 600ms, transfer: n2 }
  - { at: 1400ms, isolate: n1, for: 1s }
