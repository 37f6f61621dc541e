# The leader dies, and n5 hears nobody. n5 has the shortest election timeout, so it keeps asking for
# pre-votes before the others stand. They must elect a leader all the same.
name: deaf candidate
story: A member that cannot win does not keep the others from standing for election.
cluster:
  voters: 5
  mixed:
    - { electionTimeout: [150, 600] }
    - { electionTimeout: [150, 600] }
    - { electionTimeout: [150, 600] }
    - { electionTimeout: [150, 600] }
    - { electionTimeout: [150, 600] }
    - { electionTimeout: [100, 110] }
workload: { kind: none, for: 16s }
steady: none
faults:
  - { at: 0s, campaign: n1 }
  - { at: 1s, crash: n1, for: 15s }
  - { at: 1s, partition: { into: n5 }, for: 15s }
