# A bootstrap needs all initial members, so two of three rightly serve nobody while n3 is cut off.
# Once it is back, the members must introduce themselves again.
name: late initial member
story: A new cluster waits for its third member, and starts as soon as that one can be reached.
cluster: { voters: 3, unbound: true }
workload: { clients: 1, rate: 10, for: 16s }
steady: writes
faults:
  - { at: 0s, partition: isolate, target: n3, for: 8s }
