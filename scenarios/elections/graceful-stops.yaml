# A start may move the state between disk and memory. The last stop meets disks that do not answer.
name: graceful stops
story: Members get SIGTERM. A leader hands over, clients get their answers, the archive gets the last entries, and each stop ends in time.
cluster: { voters: 3, state: mixed, raft: { electionTimeout: [300, 600] } }
archive: { interval: 500ms }
workload: { kind: kv, clients: 6, rate: 100, for: 7s, sticky: 0.5 }
faults:
  - { at: 1s, own: SIGTERM, target: leader, for: 100ms, every: 700ms, times: 4 }
  - { at: 1300ms, own: SIGTERM, target: follower, for: 100ms, every: 700ms, times: 4 }
  - { at: 4200ms, own: SIGTERM, for: 200ms }
  - { at: 6s, disk-stall: all, stall: 1s }
  - { at: 6100ms, own: SIGTERM, target: leader, for: 100ms }
