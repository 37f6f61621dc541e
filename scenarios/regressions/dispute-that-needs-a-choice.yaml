# The returning voter lacks entries that were compacted before the dispute. If the healed majority
# is that voter and one disputed member, only an operator's choice ends the dispute.
name: dispute that needs a choice
story: A voter returns too late to end a dispute. After the faults, an operator accepts a state, and the cluster serves again.
seeds: [1, 3, 4]
cluster: { voters: 3, snapshot: { everyEntries: 5, keep: 0, storedBytes: 0 } }
workload: { kind: kv, clients: 2, rate: 10, for: 7s }
faults:
  - { at: 1s, crash: n3, restart: 5800ms }
  - { at: 1100ms, wrong-state: n2, kind: diverged, for: 5900ms }
