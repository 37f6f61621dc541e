# n5 is preferred, but reaches only n1. Each handover to it costs an election, so n1 must remember
# its failures across terms, and try ever more rarely (L10).
name: preferred member that cannot win
story: A preferred member that has lost most of its links does not cause endless elections.
seeds: [1]
cluster: { voters: 5, priorities: { n5: 2, n1: 1 }, unbound: false }
workload: { clients: 1, rate: 5, for: 20s }
steady: none
faults:
  - { at: 0s, partition: [[n5], [n2, n3, n4]], for: 20s }
