# No two clocks agree: offsets are hours, and rates differ by a few percent and change during the
# run.
name: every clock its own
story: Clocks differ and drift. Safety must not depend on them.
cluster: { voters: 5, raft: { clockDriftBound: 5% } }
clocks:
  n1: { offset: 0s, drift: 2% }
  n2: { offset: 900ms, drift: -2% }
  n3: { offset: 40m, drift: 200ppm }
  n4: { offset: 3s, drift: -4% }
  n5: { offset: 17s, drift: 4% }
workload: { kind: kv, clients: 4, rate: 60, mix: { get: 5, put: 4, expire: 2 }, for: 16s }
faults:
  - { at: 4s, clock-drift: leader, drift: 50%, for: 3s }
  - { at: 9s, clock-drift: leader, drift: -50%, for: 3s }
