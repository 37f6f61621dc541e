# n3 has installed a snapshot, and its answer is lost. Its answers to heartbeats also show that it
# has the snapshot. The leader must use them, or n3 gets no entries for an election timeout and
# writes that need it must wait.
name: last answer to a snapshot
story: The answers to a snapshot are lost. Any other answer shows the leader that it is installed, and entries follow.
seeds: [6]
cluster: { voters: 3, snapshot: { everyEntries: 100000, keep: 0, storedBytes: 0 } }
network: { latency: 2ms }
workload: { kind: kv, clients: 8, rate: 100, mix: { put: 1, get: 0 }, for: 12s }
faults:
  - { at: 2s, crash: n3, restart: 4s }
  - { at: 2s, partition: { groups: [[n3], [n1, n2]], types: [InstallSnapshotReply] }, for: 9s }
  # The only snapshot: after a later one, heartbeats would ask about an index that n3 lacks.
  - { at: 4s, snapshot: n1 }
  - { at: 4s, snapshot: n2 }
