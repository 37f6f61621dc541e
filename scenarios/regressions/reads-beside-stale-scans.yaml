# A program scans its own member with stale reads, which are ordered before all others. Linearizable
# reads must still get their turn (L10).
name: reads beside stale scans
story: Linearizable reads are answered beside a program's endless stale scans.
seeds: [1]
cluster: { voters: 1, state: disk }
disk: { read: 3ms }
workload: { clients: 1, rate: 5, for: 10s }
steady: scans
