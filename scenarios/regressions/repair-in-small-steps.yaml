# Found by swarm (seed-56 of its day): L5, the follower stayed behind for ever. A follower must
# repair its log: entries it once acknowledged are missing, and it acknowledges nothing until it has
# them all and has caught up with the leader's commitIndex. Here it gets one entry a message with
# one message in flight: a leader that waits for an acknowledgement before it sends the next entry
# waits for ever.
name: repair in small steps
story: A follower repairs its log one entry at a time while writes go on. The leader keeps sending, though nothing is acknowledged yet.
cluster: { voters: 3, raft: { maxAppendEntries: 1, maxInflightMessages: 1 } }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 16s }
faults:
  - { at: 3s, bit-rot: follower, restart: 500ms }
  - { at: 6s, disk-error: follower, operation: read, restart: 500ms }
  - { at: 9s, misdirected-write: follower, settle: 300ms, restart: 500ms }
  - { at: 12s, bit-rot: follower, restart: 500ms }
