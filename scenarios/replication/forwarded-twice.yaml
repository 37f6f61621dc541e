# Followers forward commands to the leader, and the network duplicates messages. There are no
# sessions, so only the leader's record of what each member has forwarded prevents a second
# execution.
name: forwarded twice
story: Followers forward commands that have no session, and the network repeats them. Each runs once.
cluster: { voters: 3, raft: { forwardProposals: true } }
network: { latency: 5ms, duplicate: 30%, reorder: 30%, reorderWindow: 100ms }
workload:
  kind: kv
  clients: 6
  rate: 150
  keys: 2
  sessionless: 100%
  # Other clients would go to the leader, and nothing would be forwarded.
  sticky: 100%
  mix: { get: 2, put: 2 }
  for: 6s
