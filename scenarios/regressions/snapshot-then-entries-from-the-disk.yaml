# A member under repair got a snapshot, and all entries after it from the leader's disk. S22 did not
# count those as entries, and took a late copy of an answer for the end of the snapshot. The leader
# was right: it waited for the answer to its probe. First met by the swarm's seed third-look/94.
# Failed under seeds 26, 39.
name: snapshot then entries from the disk
story: A member whose state is damaged gets a snapshot, then entries from the leader's disk, and its answers arrive twice.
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
