# Each initial member is replaced in turn, including the leader, while clients keep working.
name: replace everyone
story: All three initial members are replaced one by one under load. The data must survive.
cluster: { voters: 3 }
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 2s, replace: n1, with: n4 }
  - { at: 7s, replace: n2, with: n5 }
  - { at: 12s, replace: n3, with: n6 }
