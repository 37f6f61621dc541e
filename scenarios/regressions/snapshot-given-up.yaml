# Found by swarm seed 52652 (S8). A leader reads its snapshot for a newcomer and finds its bytes
# damaged: it gives it up and takes another one from what it has in memory. Until that one is
# durable its log begins after a snapshot that is no more, which the rule took for a log purged
# without one. The core did what it promises; the rule allows it now where the disk was tampered
# with, and nothing more may be purged meanwhile (sim/src/properties/s08-indexes-in-order.ts).
# Failed under seeds 16, 19, 27, 30.
name: snapshot given up
story: Leaders whose snapshots are damaged on their disks are asked for them by newcomers. They notice, take other ones, and the newcomers catch up.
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
