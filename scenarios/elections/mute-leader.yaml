# The leader receives messages, but all that it sends is lost. The others elect a new leader. The
# old one learns the new term from their messages, and must step down.
name: mute leader
story: The leader's messages are lost, but it still receives. The others elect a new leader, and it follows.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 14s }
faults:
  - { at: 2s, partition: { from: leader }, for: 3s }
  - { at: 8s, partition: { from: leader, clients: true }, for: 3s }
