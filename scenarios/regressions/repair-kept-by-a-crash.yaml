# The write that repairs the log survives the crash, although it never completed. S11 must see at
# the next boot that nothing is missing.
name: repair kept by a crash
story: A member on an old copy of its disk crashes while it writes the entries that it had lost.
seeds: [1]
cluster: { voters: 3 }
workload: { mix: { put: 1 }, for: 2500ms }
liveness: false
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 500ms, old-copy: { target: n3, age: 1s } }
  - { at: 1s, client-storm: { rate: 0 }, for: 1500ms }
  - { at: 1400ms, crash: { target: n3, when: persist-pending, disk: kept, restart: 1ms } }
  - { at: 1800ms, crash: n1 }
