# A member under repair gets a snapshot, and all later entries from the leader's disk. The leader
# correctly waits for the answer to its probe. S22 must count those entries, and must not take a
# late copy of an answer for the end of the snapshot.
name: snapshot then entries from the disk
story: A member whose state is damaged gets a snapshot, then entries from the leader's disk, and its answers arrive twice.
seeds: [39, 26]
cluster:
  voters: 3
  state: disk
  raft: { maxAppendEntries: 2 }
  snapshot: { everyEntries: 1, keep: 0, storedBytes: 1000 }
network: { latency: { distribution: uniform, minimum: 2ms, mean: 12ms }, duplicate: 30% }
workload: { kind: kv, clients: 4, rate: 30, mix: { put: 1, get: 0 }, for: 8s }
faults:
  - { at: 2s, state-rot: follower, restart: 300ms }
  - { at: 4s, state-rot: follower, restart: 300ms }
  - { at: 6s, state-rot: follower, restart: 300ms }
