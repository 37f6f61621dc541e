# Leaders that are cut off append entries, which the next leader overwrites. Much later a bit flips
# in the overwriting record, so recovery ends with the old entries. The member neither votes nor
# acknowledges until its log is as long as it was, and the leader overwrites them again. S11 must
# not count that as a loss of acknowledged entries.
name: overwritten entry returns
story: Damage to a follower's log brings back entries that had been overwritten. The leader repairs it.
seeds: [26, 27, 32, 39]
bytes: true
cluster: { voters: 3 }
network: { latency: { minimum: 1ms, mean: 3ms } }
workload: { kind: kv, clients: 4, rate: 80, for: 5s }
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 1s, for: 900ms, partition: { shape: isolate-leader } }
  - { at: 1800ms, crash: { target: n1, disk: kept, restart: 200ms } }
  - { at: 2400ms, bit-rot: { target: n1, restart: 100ms } }
  - { at: 2800ms, bit-rot: { target: n1, restart: 100ms } }
  - { at: 3200ms, bit-rot: { target: n1, restart: 100ms } }
  - { at: 3600ms, bit-rot: { target: n1, restart: 100ms } }
