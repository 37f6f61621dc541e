# The leader's machine is suspended under lease reads. When it resumes, its clock has advanced and
# its timers fire in a burst. It must check the time before it answers a read from its lease.
name: sleeper
story: A paused leader is deposed, and resumes with reads waiting. It must not answer them from its old lease.
cluster: { voters: 3, raft: { leaseReads: true } }
workload:
  {
    kind: kv,
    clients: 12,
    rate: 150,
    keys: 1,
    mix: { get: 7, put: 3 },
    reads: { lease: 1 },
    for: 14s,
  }
faults:
  - { at: 2s, pause: leader, for: 1s }
  - { at: 5s, pause: leader, for: 400ms }
  - { at: 8s, pause: leader, for: 2s }
  - { at: 11500ms, slow: leader, delay: 30ms, for: 1500ms }
