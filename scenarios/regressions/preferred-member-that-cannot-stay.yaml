# n5 is preferred and wins every handover, but its clock stands still, so it sends no heartbeats.
# Each of the others leads in turn, and must not repeat the handovers that it has seen fail (L10).
name: preferred member that cannot stay
story: A preferred member that loses the lead again and again does not cause endless elections.
seeds: [1]
cluster: { voters: 5, priorities: { n5: 1 } }
workload: { clients: 0, for: 20s }
steady: none
faults:
  - { at: 1s, clock-freeze: n5, for: 19s }
