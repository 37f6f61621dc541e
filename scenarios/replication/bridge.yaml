# Two halves are connected only through one member, where the leader of one half keeps meeting the
# terms of the other.
name: bridge
story: One member reaches both halves, which cannot reach each other. No term may have two leaders.
cluster: { voters: 5 }
workload: { kind: kv, clients: 5, rate: 60, for: 16s }
faults:
  - { at: 2s, partition: bridge, for: 4s }
  - { at: 9s, partition: bridge, for: 4s, direction: outbound }
