# Found by swarm (seed 1975 of its day): L5, a follower with entries to repair stayed behind for
# ever. Here seed 7 shows it. A follower that repairs its log acknowledges nothing and is fed one
# message at a time. One of them is lost, and before the next heartbeat the leader compacts what it
# was about. Heartbeats then stand at index 0, the follower's refusal of them was taken for a late
# one, and nothing was sent any more: neither entries nor a snapshot.
name: repair behind a compaction
story: A message to a repairing follower is lost and the log behind it compacted. The leader must go on with a snapshot.
cluster:
  voters: 3
  raft: { maxAppendEntries: 1, electionTimeout: [400, 800] }
  snapshot: { everyEntries: 20, keep: 40 }
bytes: true
workload: { kind: kv, clients: 12, rate: 100, for: 12s }
faults:
  - { at: 4s, bit-rot: n3, restart: 300ms }
  - { at: 4350ms, slow: n3, delay: 15ms, for: 7s }
  - { at: 6s, partition: { around: n3 }, for: 300ms }
  - { at: 8s, partition: { around: n3 }, for: 300ms }
  - { at: 10s, partition: { around: n3 }, for: 300ms }
