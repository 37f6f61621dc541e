# A follower forwards a command. The leader commits it and is deposed, and then a copy of the
# message arrives. The former leader must not answer "not the leader", or the client would send its
# command again elsewhere.
name: late copies of forwarded commands
story: Copies of forwarded commands reach a leader that was just deposed. It must not reject a command that it has appended.
seeds: [96]
cluster:
  {
    voters: 3,
    raft: { forwardProposals: true, electionTimeout: [500, 1000], heartbeatInterval: 50 },
  }
network: { latency: 2ms, duplicate: 90%, reorder: 60%, reorderWindow: 150ms }
workload:
  { kind: kv, clients: 40, rate: 300, keys: 5, sessionless: 50%, mix: { get: 1, put: 4 }, for: 8s }
faults:
  - { at: 2s, transfer: follower }
  - { at: 2600ms, transfer: follower }
  - { at: 3200ms, transfer: follower }
  - { at: 3800ms, transfer: follower }
  - { at: 4400ms, transfer: follower }
  - { at: 5s, transfer: follower }
  - { at: 5600ms, transfer: follower }
  - { at: 6200ms, transfer: follower }
