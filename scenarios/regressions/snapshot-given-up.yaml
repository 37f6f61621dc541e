# A leader reads its snapshot for a new member and finds it damaged. It discards it, and takes
# another from memory. Until that one is durable, its log begins after a snapshot that no longer
# exists. S8 must allow this after disk damage, provided that nothing more is purged meanwhile.
name: snapshot given up
story: Leaders find their snapshots damaged when new members need them. They take new snapshots, and the new members catch up.
seeds: [19]
bytes: true
cluster: { voters: 5, snapshot: { everyEntries: 40, keep: 0 } }
network: { latency: { minimum: 1ms, mean: 2ms } }
workload: { kind: kv, clients: 3, rate: 60, for: 5s, keys: 200, valueBytes: 2000 }
faults:
  - { at: 2500ms, bit-rot: leader }
  - { at: 2505ms, bit-rot: leader }
  - { at: 2510ms, bit-rot: leader }
  - { at: 2515ms, add: {} }
  - { at: 3800ms, bit-rot: leader }
  - { at: 3805ms, bit-rot: leader }
  - { at: 3810ms, bit-rot: leader }
  - { at: 3815ms, add: {} }
