# The target of a leadership transfer dies as soon as it has the old leader's vote. The transfer
# must not be reported as complete at the vote, since another member, or none, may lead afterwards.
name: heir dies at once
story: The target of a transfer dies as it wins. The transfer must not be reported as successful.
seeds: [6]
cluster: { voters: 3 }
network: { latency: 20ms }
workload: { kind: kv, clients: 4, rate: 60, for: 10s }
faults:
  - { at: 3s, transfer: n2 }
  - { at: 3090ms, crash: n2, for: 1s }
  - { at: 6s, transfer: n3 }
  - { at: 6090ms, crash: n3, for: 1s }
