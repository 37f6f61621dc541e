# Dissertation 4.2.3: a server that never learned of its removal keeps campaigning with ever higher
# terms. It must not depose the leader of its former cluster (vote stickiness, PreVote).
name: disruptive server
story: A removed member that does not know it keeps campaigning. The cluster must not be disturbed.
cluster: { voters: 4 }
workload: { kind: kv, clients: 4, rate: 60, for: 14s }
faults:
  - { at: 50ms, campaign: n1 }
  - { at: 2s, partition: { into: n4 }, for: 6s }
  - { at: 2100ms, remove: n4 }
  - { at: 5s, campaign: n4 }
  - { at: 9s, campaign: n4 }
