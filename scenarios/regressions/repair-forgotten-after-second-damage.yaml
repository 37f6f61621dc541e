# The newest record of a member under repair is damaged. If only that record said that entries are
# missing, the member would restart as if it had never had them, and could vote.
name: repair forgotten after second damage
story: The tail marker also records a repair in progress.
seeds: [2, 5, 7]
cluster: { voters: 3, state: disk, snapshot: { everyEntries: 10, keep: 0 } }
bytes: true
workload: { kind: register, clients: 2, rate: 30, for: 1500ms }
liveness: false
faults:
  - { at: 800ms, partition: { around: n3 }, for: 700ms }
  - { at: 900ms, bit-rot: n3, restart: 50ms }
  - { at: 1200ms, record-rot: n3, restart: 50ms }
