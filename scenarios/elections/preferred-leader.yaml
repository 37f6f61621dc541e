# n3 is preferred, and n2 after it. Whoever leads hands over to them when they have every entry; a
# preferred member that dies delays no election for long.
name: preferred leader
story: Two members are preferred as leader, and come and go. Each takes over when it has caught up, and nothing is lost on the way.
cluster: { voters: 3, priorities: { n2: 1, n3: 2 } }
workload: { kind: kv, clients: 6, rate: 80, for: 14s }
faults:
  - { at: 3s, crash: n3, restart: 2s }
  - { at: 7s, partition: { around: n3 }, for: 1s }
  - { at: 10s, crash: n2, restart: 500ms }
  - { at: 11s, pause: n3, for: 1s }
