# A client gives up a write after every member has refused its request. Its engine then sends the
# request's other writes under the same sequence number. The simulator must not take that entry for
# the effect of the abandoned write (LIN).
name: left out of its request
story: A write is given up after refusals, and its request continues without it. The outcome of the request is not that of the write.
seeds: [5]
cluster: { voters: 1, raft: { maxUncommittedBytes: 64 } }
workload:
  {
    kind: kv,
    keys: 2,
    clients: 12,
    callers: 4,
    rate: 60,
    mix: { put: 1, increment: 3, get: 2 },
    timeout: 150ms,
    retries: 0,
    for: 3s,
  }
disk: { fsync: 20ms }
liveness: false
faults:
  - { at: 600ms, disk-full: all, for: 200ms }
  - { at: 1800ms, crash: leader, for: 400ms }
