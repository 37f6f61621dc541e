# A leader is deposed while many forwarded proposals are uncommitted. It holds an answer to each
# until its new term is durable, which S22 must allow.
name: deposed with forwarded proposals
story: Replication is slower than the clients. Then the leader meets a higher term.
seeds: [1]
cluster:
  voters: 3
  raft:
    {
      forwardProposals: true,
      preVote: false,
      checkQuorum: false,
      maxAppendEntries: 1,
      maxInflightMessages: 1,
    }
network: { latency: { minimum: 10ms, mean: 15ms } }
workload:
  {
    clients: 40,
    rate: 400,
    mix: { put: 1 },
    sessionless: 100%,
    timeout: 100ms,
    retries: 0,
    for: 2s,
  }
blackBox: false
faults:
  - { at: 0s, campaign: n1 }
  - { at: 1900ms, campaign: n2 }
