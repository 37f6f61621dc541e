# Each founder is replaced, one after the other, the leader among them, while clients go on. In the
# end nobody is left who was there at the beginning.
name: replace everyone
story: All three founders are replaced one by one under load. The data outlives them.
cluster: { voters: 3 }
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 2s, replace: n1, with: n4 }
  - { at: 7s, replace: n2, with: n5 }
  - { at: 12s, replace: n3, with: n6 }
