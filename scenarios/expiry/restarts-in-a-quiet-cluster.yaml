# While no client writes, a restarted member knows the time only from its log. Members restart
# during such idle periods while a key waits to expire. Then clients write through followers, and
# the restarted members lead.
name: restarts in a quiet cluster
story: Members restart while no client writes. Nothing may expire early afterwards, and the idle time must still count.
cluster:
  voters: 3
  raft: { forwardProposals: true, electionTimeout: [100ms, 200ms], heartbeatInterval: 20ms }
workload:
  {
    kind: kv,
    clients: 4,
    rate: 20,
    keys: 1,
    mix: { expire: 1 },
    sticky: 100%,
    sessionTimeout: 60s,
    retries: 20,
    for: 22s,
  }
faults:
  - { at: 2s, client-storm: 0, for: 2s }
  - { at: 3800ms, crash-all: { restart: 50ms } }
  - { at: 5s, client-storm: 0, for: 2s }
  - { at: 6800ms, crash-all: { restart: 50ms } }
  - { at: 8s, client-storm: 0, for: 2s }
  - { at: 9800ms, crash-all: { restart: 50ms } }
  - { at: 11s, client-storm: 0, for: 4s }
  - { at: 14500ms, crash: follower, restart: 100ms }
  - { at: 16s, client-storm: 0, for: 5s }
  - { at: 19500ms, crash: n1, restart: 100ms }
  - { at: 20500ms, transfer: n1 }
  - { at: 21500ms, transfer: n2 }
