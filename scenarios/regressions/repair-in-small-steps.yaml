# A follower under repair acknowledges nothing until it has all its lost entries and has reached the
# leader's commitIndex. Here it gets one entry per message, with one message in flight. A leader
# that waited for an acknowledgement before the next entry would wait for ever (L5).
name: repair in small steps
story: A follower repairs its log one entry at a time while writes continue. The leader keeps sending, though nothing is acknowledged yet.
seeds: [1, 7]
cluster: { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1 } }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 16s }
faults:
  - { at: 3s, bit-rot: follower, restart: 500ms }
  - { at: 6s, disk-error: follower, operation: read, restart: 500ms }
  - { at: 9s, misdirected-write: follower, settle: 300ms, restart: 500ms }
  - { at: 12s, bit-rot: follower, restart: 500ms }
