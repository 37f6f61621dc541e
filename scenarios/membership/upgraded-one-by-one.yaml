# A rolling upgrade with rollbacks: every restart brings another version, with faults in between.
name: upgraded one by one
story: Members restart with the newer or the older version. Once all run the newer version the feature level rises, and a member that is then rolled back stops and says why.
cluster:
  voters: 3
  learners: 1
  raft: { leaseReads: true }
  snapshot: { everyEntries: 100 }
  mixed:
    - { level: 7 }
    - { level: 6 }
    - { level: 7 }
    - { level: 7 }
    - { level: 7 }
    - { level: 6 }
workload:
  { kind: kv, clients: 6, rate: 60, keys: 4, reads: { linearizable: 1, lease: 2 }, for: 30s }
faults:
  - { at: 3s, crash: n1, restart: 300ms }
  - { at: 6s, crash: n2, restart: 300ms }
  - { at: 9s, partition: { shape: isolate-leader }, for: 2s }
  - { at: 12s, crash: n3, restart: 300ms }
  - { at: 15s, crash: leader, restart: 300ms }
  - { at: 18s, crash: n4, restart: 300ms }
  - { at: 21s, crash: follower, restart: 300ms }
  - { at: 24s, crash: leader, restart: 300ms }
  - { at: 27s, partition: { shape: half }, for: 1s }
