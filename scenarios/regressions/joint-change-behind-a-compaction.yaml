# A transfer keeps the leader in a joint configuration while it compacts that entry. Then it is
# deposed. It no longer knows the entry's term, which does not make the change superseded (S23).
name: joint change behind a compaction
story: A change of members that took effect is not reported as overwritten.
seeds: [1]
cluster:
  voters: 5
  raft: { transferTimeout: 1000, checkQuorum: false, preVote: false }
  snapshot: { keep: 0 }
  force: true
network: { latency: 10ms }
workload: { kind: kv, clients: 16, rate: 500, mix: { put: 1 }, for: 1600ms }
liveness: false
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 995ms, crash: n2 }
  - { at: 1s, joint-change: { remove: [n5] } }
  - { at: 1015ms, transfer: n2 }
  - { at: 1400ms, snapshot: n1 }
  - { at: 1500ms, campaign: n3 }
