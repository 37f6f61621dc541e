# The leader compacts its whole log while n3 is down. No write follows, so only heartbeats can show
# that n3 needs the snapshot.
name: return in silence
story: A follower catches up with an idle leader that has no entry left.
cluster: { voters: 3, snapshot: { keep: 0 } }
workload: { clients: 1, rate: 40, mix: { put: 1 }, for: 12s }
steady: none
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, crash: n3, restart: 1500ms }
  - { at: 1200ms, client-storm: { rate: 0 }, for: 10800ms }
  - { at: 1600ms, snapshot: all }
