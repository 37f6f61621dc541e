# One member is cut off and falls behind. Another one's machine is restored from a snapshot, so that
# what was committed meanwhile is on the leader's disk alone. The leader says so and begins to send
# it, one entry at a time, then crashes. The other two are a majority, but the restored member must
# not vote, nor be elected by the one that is behind.
name: old copy
story: A disk is set back to an old copy, and the leader crashes before all is back. Nothing that was acknowledged may be lost.
cluster: { voters: 3, raft: { maxAppendEntries: 1 } }
bytes: true
network: { latency: 10ms }
workload: { kind: kv, clients: 4, rate: 60, for: 10s }
faults:
  - { at: 1s, transfer: n1 }
  - { at: 2s, partition: { shape: isolate, target: n3 }, for: 1800ms }
  - { at: 2500ms, old-copy: n2, age: 1s }
  - { at: 3800ms, crash: leader, restart: 2s }
