# The leader takes a snapshot at each entry and keeps no log, so the drill pauses its load for a
# member that needs a snapshot. If the load resumed before the leader has the member's answer, its
# first write would be compacted at once, and the member would need the next snapshot (L9).
name: snapshot after snapshot
story: A leader that keeps no log brings a new learner up to date in a drill.
seeds: [3]
cluster:
  voters: 1
  mixed: [{ level: 4, electionTimeout: [150, 300] }]
  snapshot: { everyEntries: 1, mostBytes: 4000, keepBytes: 0, storedBytes: 0 }
  state: mixed
  priorities: { n1: 2 }
  turn: 0
  raft: { forwardProposals: false }
workload: { kind: register, keys: 1, mix: { get: 1 }, clients: 1, rate: 5, for: 2ms }
drill: true
