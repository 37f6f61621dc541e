# n3 has the highest priority, then n2. A leader hands over to them once they have every entry. A
# preferred member that dies must not delay an election for long.
name: preferred leader
story: Two members are preferred as leader, and come and go. Each takes over once it has caught up, and nothing is lost.
cluster: { voters: 3, priorities: { n2: 1, n3: 2 } }
workload: { kind: kv, clients: 6, rate: 80, for: 14s }
faults:
  - { at: 3s, crash: n3, restart: 2s }
  - { at: 7s, partition: { around: n3 }, for: 1s }
  - { at: 10s, crash: n2, restart: 500ms }
  - { at: 11s, pause: n3, for: 1s }
