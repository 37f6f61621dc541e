# Each member counts from its own start until an entry carries a timestamp. No state depends on that
# count, so a member that has restarted loses no cluster time (L10).
name: restart before the first write
story: A member restarts in a cluster to which nobody has written yet.
seeds: [1]
cluster: { voters: 3, mixed: [{ level: 1 }] }
workload: { clients: 1, rate: 20, mix: { get: 1 }, for: 15s }
steady: none
faults:
  - { at: 3s, crash: follower, restart: 200ms }
