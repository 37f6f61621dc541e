# Clients watch the keys that others write, and most of them know only one address at first.
name: watchers
story: Members crash and catch up by snapshots while clients watch. A watch misses no change, or is notified that it has ended.
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 } }
workload: { kind: kv, clients: 6, rate: 40, watchers: 100%, newcomers: 100%, for: 8s }
faults:
  - { at: 2s, crash: leader, restart: 1s }
  - { at: 5s, for: 1s, partition: { shape: isolate, target: follower } }
