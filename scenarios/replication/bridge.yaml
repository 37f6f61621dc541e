# Two halves that hear each other only through one member. Whoever leads in one half keeps meeting
# the terms of the other one there.
name: bridge
story: One member hears both halves, which do not hear each other. The bridge must not make two leaders of one term.
cluster: { voters: 5 }
workload: { kind: kv, clients: 5, rate: 60, for: 16s }
faults:
  - { at: 2s, partition: bridge, for: 4s }
  - { at: 9s, partition: bridge, for: 4s, direction: outbound }
