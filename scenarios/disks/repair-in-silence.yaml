# A flipped bit costs a member part of its log while no client writes. No new entry will trigger the
# repair, so the leader's heartbeats alone must find the missing entries, deliver them, and let the
# member vote again.
name: repair in silence
story: Clients fall silent, then a bit flips on a leader's disk. Heartbeats alone must repair the member before anybody writes again.
cluster: { voters: 3 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 8s }
faults:
  - { at: 2s, client-storm: 0, for: 6s }
  - { at: 4s, bit-rot: leader, restart: 300ms }
