# A leader whose state is disputed writes no entry for what that state says is due. S24 took this
# for a session that expires too late.
name: disputed leader expires nothing
story: Sessions pass their deadline while no member serves its state.
seeds: [1, 2, 3]
cluster: { voters: 3 }
workload: { kind: kv, clients: 2, rate: 10, for: 11s, sessionTimeout: 1s }
faults:
  - { at: 1s, wrong-state: all, kind: disputed, for: 10s }
