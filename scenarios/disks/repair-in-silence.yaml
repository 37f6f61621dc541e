# A member loses part of its log to a flipped bit while nobody asks for anything. No new entry will
# ever carry the leader's help along: its heartbeats alone must find out what is missing, bring it,
# and let the member vote again.
name: repair in silence
story: Clients fall silent, then a bit flips on a leader's disk. Heartbeats alone must repair the member before anybody writes again.
cluster: { voters: 3 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 8s }
faults:
  - { at: 2s, client-storm: 0, for: 6s }
  - { at: 4s, bit-rot: leader, restart: 300ms }
