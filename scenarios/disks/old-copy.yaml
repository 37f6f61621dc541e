# One member is cut off and falls behind. Another one's machine is restored from a snapshot, so the
# entries committed meanwhile exist only on the leader's disk. The leader begins to resend them one
# at a time, then crashes. The other two are a majority, but the restored member must neither vote
# nor be elected.
name: old copy
story: A disk is rolled back to an old copy, and the leader crashes before it is repaired. Nothing acknowledged may be lost.
cluster: { voters: 3, raft: { maxAppendEntries: 1 } }
bytes: true
network: { latency: 10ms }
workload: { kind: kv, clients: 4, rate: 60, for: 10s }
faults:
  - { at: 1s, transfer: n1 }
  - { at: 2s, partition: { shape: isolate, target: n3 }, for: 1800ms }
  - { at: 2500ms, old-copy: n2, age: 1s }
  - { at: 3800ms, crash: leader, restart: 2s }
