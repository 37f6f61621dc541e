# While nobody writes, the log is all that a restarted member knows of the time. Members restart one
# after another in such silences; then clients write through followers, and restarted members lead.
name: restarts in a quiet cluster
story: Members restart while no client writes. Nothing may expire early afterwards, and the silence must not be lost.
cluster: { voters: 3, raft: { forwardProposals: true } }
workload:
  { kind: expiry, clients: 4, rate: 20, keys: 3, sessionTimeout: 60s, retries: 20, for: 30s }
faults:
  - { at: 3s, client-storm: 0, for: 5s }
  - { at: 7500ms, crash: follower, restart: 100ms }
  - { at: 10s, client-storm: 0, for: 7s }
  - { at: 15s, crash-all: { restart: 100ms } }
  - { at: 19s, client-storm: 0, for: 7s }
  - { at: 22s, crash: n1, restart: 100ms }
  - { at: 23s, transfer: n1 }
  - { at: 24s, crash: n2, restart: 100ms }
  - { at: 24500ms, transfer: n2 }
  - { at: 26s, transfer: n3 }
