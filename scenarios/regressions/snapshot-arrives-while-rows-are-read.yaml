# A member whose state was on disk restarts with it in memory, and receives a newer snapshot before
# it has read its rows. The rows must not replace that snapshot.
name: snapshot arrives while rows are read
story: Rows that are read late never replace a newer snapshot.
seeds: [25]
cluster: { voters: 3, state: mixed, snapshot: { everyEntries: 10, keep: 0, storedBytes: 0 } }
disk: { read: { distribution: exponential, minimum: 1ms, mean: 50ms } }
workload: { kind: register, keys: 100, clients: 6, rate: 60, mix: { put: 1 }, for: 4s }
liveness: false
faults:
  - { at: 1s, crash: follower, restart: 600ms }
  - { at: 2500ms, crash: follower, restart: 600ms }
