# A leader must refuse writes that add data while its heap or its volume has no room for them, and
# take them again afterwards.
name: no room for state
story: The heap of a lone member is full, and later its disk is nearly full.
cluster: { voters: 1, state: memory }
workload: { kind: kv, clients: 3, rate: 40, keys: 200, for: 4s }
faults:
  - { at: 600ms, state-limit: leader, of: heap, for: 1200ms }
  - { at: 2800ms, state-limit: leader, of: disk, for: 800ms }
