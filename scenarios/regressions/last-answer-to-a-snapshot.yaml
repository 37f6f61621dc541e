# n3 has installed a snapshot, and its answer is lost. Each answer to a heartbeat said that it was
# there, and the leader did not listen: n3 got no entries for an election timeout, and a write that
# needed it waited.
name: last answer to a snapshot
story: The answers to a snapshot are lost. The leader sees by any other answer that it is there, and goes on with entries.
cluster: { voters: 3, snapshot: { everyEntries: 200, keep: 0 } }
network: { latency: 2ms }
workload: { kind: kv, clients: 8, rate: 100, mix: { put: 1, get: 0 }, for: 12s }
faults:
  - { at: 2s, crash: n3, restart: 4s }
  - { at: 2s, partition: { groups: [[n3], [n1, n2]], types: [InstallSnapshotReply] }, for: 9s }
