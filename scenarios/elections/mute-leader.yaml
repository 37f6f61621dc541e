# The leader hears everyone but nobody hears it. The others elect another one; the old leader learns
# of the new term from the messages that still reach it, and must not go on counting on its own.
name: mute leader
story: Nobody hears the leader any more, while it hears everyone. The others go on without it and it follows.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 14s }
faults:
  - { at: 2s, partition: { from: leader }, for: 3s }
  - { at: 8s, partition: { from: leader, clients: true }, for: 3s }
