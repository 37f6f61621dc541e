# n3 hears nobody, and has the shortest election timeout. So it keeps asking for pre-votes before
# the others stand. They must elect a leader all the same.
name: deaf candidate
story: A member that cannot win does not keep the others from standing for election.
cluster:
  voters: 3
  # A first boot takes the settings at its member's id, counted from 0.
  mixed:
    - {}
    - { electionTimeout: [250, 300] }
    - { electionTimeout: [250, 300] }
    - { electionTimeout: [100, 110] }
  unbound: false
workload: { kind: none, for: 10s }
steady: none
faults:
  - { at: 0s, partition: { into: n3 }, for: 10s }
