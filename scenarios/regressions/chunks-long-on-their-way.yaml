# The whole snapshot fits into the window, so the leader sends it at once. S22 must allow that it
# keeps this snapshot beside newer ones for as long as the chunks are arriving.
name: chunks long on their way
story: A leader keeps a snapshot that takes many election timeouts to cross a slow link.
seeds: [1]
cluster:
  {
    voters: 3,
    raft: { electionTimeout: [150, 300], heartbeatInterval: 50 },
    snapshot: { everyEntries: 20, keep: 0 },
  }
workload: { clients: 3, rate: 20, for: 14s, keys: 900, valueBytes: 4000, mix: { put: 1 } }
faults:
  - { at: 0s, campaign: n1 }
  - { at: 300ms, crash: n3, restart: 4s }
  - { at: 4s, network: { from: n1, to: n3, bandwidth: 256kbit/s }, for: 10s }
