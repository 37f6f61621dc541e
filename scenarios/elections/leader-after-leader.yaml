# Each leader crashes before it commits anything in its term (the window of Figure 8), with its
# unsynced writes torn. Entries of several terms end up on different members, and the committed ones
# must survive.
name: leader after leader
story: One leader after another crashes as soon as it is elected. Acknowledged writes must survive.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 2s, crash: leader, disk: torn, restart: 1s }
  - { at: 2010ms, crash: leader, when: elected, within: 2s, disk: torn, restart: 1s }
  - { at: 4s, crash: leader, when: elected, within: 2s, disk: dropped, restart: 200ms }
  - { at: 4s, pause: leader, for: 500ms }
  - { at: 7s, crash: leader, when: uncommitted, disk: torn, restart: 1s }
  - { at: 7500ms, crash: leader, when: elected, within: 3s, disk: torn, restart: 500ms }
  - { at: 10s, crash: leader, when: uncommitted, disk: dropped, restart: 1s }
  - { at: 11s, crash: leader, when: uncommitted, disk: kept, restart: 1s }
