# A new member acknowledges nothing while it loads a snapshot, and is paused. When it resumes, it
# answers all waiting heartbeats. The leader has one new entry by then, and must not resend it after
# each answer.
name: answers all at once
story: A member that may not acknowledge yet wakes up and answers many heartbeats at once. The leader sends it the next entries once, and not after each answer.
seeds: [2]
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 } }
disk: { read: 20ms }
workload: { kind: kv, clients: 2, rate: 6, mix: { put: 1, get: 0 }, for: 10s }
faults:
  - { at: 3s, add: n4, role: learner }
  - { at: 3001ms, disk-slow: n4, factor: 200, for: 5s }
  - { at: 4s, pause: n4, for: 1500ms }
  - { at: 6s, pause: n4, for: 1500ms }
