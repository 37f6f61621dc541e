# A follower under repair acknowledges nothing, and is sent one message at a time. One is lost, and
# the leader compacts its entries before the next heartbeat. Heartbeats then refer to index 0, and
# the leader must not dismiss their refusal as a late one (L5).
name: repair behind a compaction
story: A message to a follower under repair is lost, and its entries are compacted. The leader must continue with a snapshot.
seeds: [1]
cluster:
  voters: 3
  raft: { maxAppendEntries: 1, electionTimeout: [400, 800] }
  snapshot: { everyEntries: 20, keep: 40 }
bytes: true
workload: { kind: kv, clients: 12, rate: 100, for: 4s }
faults:
  - { at: 0s, campaign: n1 }
  - { at: 1s, old-copy: n3, age: 300ms }
  - { at: 1310ms, slow: n3, delay: 15ms, for: 1s }
  - { at: 1450ms, partition: { around: n3 }, for: 800ms }
