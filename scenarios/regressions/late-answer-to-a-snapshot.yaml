# n1 has sent its last chunk when its clock jumps, and only then gets the answer. Nothing more will
# be sent, so the answer must not make it keep that snapshot (S22).
name: late answer to a snapshot
story: A late answer to the last chunk of a snapshot does not keep that snapshot on the disk.
seeds: [1]
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0, storedBytes: 0 } }
workload: { clients: 2, rate: 20, for: 4s }
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, crash: n3, restart: 1s }
  - { at: 1400ms, network: { from: n3, to: n1, latency: 200ms }, for: 700ms }
  - { at: 1850ms, clock-step: n1, by: 60s }
