# n1 commits and acknowledges its last entries when it can no longer tell the others. n2 is elected,
# and n3 confirms that it leads, but a stalled disk keeps it from committing in its term. Until then
# its commit index is too old for a read (dissertation 6.4, step 1).
name: commit unknown
story: A new leader does not know that its last entries were acknowledged. Reads must wait for its first commit.
cluster:
  voters: 3
  raft:
    { electionTimeout: [1000, 600000], heartbeatInterval: 100, preVote: false, checkQuorum: false }
network: { latency: 20ms }
disk: { fsync: 500us }
workload:
  { kind: kv, clients: 16, callers: 1, rate: 300, mix: { get: 1, put: 2 }, timeout: 200ms, for: 4s }
liveness: false
faults:
  - { at: 1200ms, campaign: n1 }
  - { at: 2500ms, partition: { from: n1 }, for: 1500ms }
  - { at: 2600ms, campaign: n2 }
  # After n2 has stored its vote, and before it is elected.
  - { at: 2620ms, disk-stall: n2, stall: 1s }
