# A follower forwards a command. The leader commits it and is deposed, and then a copy of the
# message arrives. The former leader must not answer "not the leader", or the client would send its
# command again elsewhere.
name: late copies of forwarded commands
story: Copies of forwarded commands reach a leader that was just deposed. It must not reject a command that it has appended.
seeds: [4, 5, 7]
cluster: { voters: 3 }
network: { latency: 2ms, duplicate: 90%, reorder: 60%, reorderWindow: 50ms }
workload: { kind: kv, clients: 40, rate: 100, sticky: 100%, mix: { put: 1 }, for: 2s }
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 1s, partition: { groups: [[n1], [n2, n3]], types: [AppendEntriesReply] }, for: 800ms }
