# n3 answers heartbeats, but no chunk of a snapshot reaches it. Its leader must release the frozen
# view, which holds every row that is overwritten meanwhile (L10).
name: view for a stuck follower
story: A follower that answers but takes no chunks does not fill its leader's disk.
seeds: [1]
cluster: { voters: 3, state: disk, snapshot: { everyEntries: 30, keep: 0 } }
workload: { clients: 1, rate: 5, for: 12s }
steady: writes
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, crash: n3, restart: 1s }
  - { at: 1400ms, partition: { into: n3, types: [InstallSnapshot] }, for: 10600ms }
