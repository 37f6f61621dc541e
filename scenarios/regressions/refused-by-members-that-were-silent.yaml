# A client sends a request to one silent member after another, and waits only for the last one's
# answer. S25 must not count the late refusals of the others against the client.
name: refused by members that were silent
story: Answers are so slow that a client asks several members, and all of them refuse.
seeds: [2]
cluster: { voters: 3, raft: { maxEntryBytes: 64 } }
workload:
  {
    kind: register,
    clients: 4,
    rate: 20,
    valueBytes: 100,
    mix: { put: 1 },
    timeout: 50ms,
    retries: 40,
    for: 5s,
  }
liveness: false
faults:
  - { at: 600ms, slow-answers: all, delay: 120ms, for: 4s }
