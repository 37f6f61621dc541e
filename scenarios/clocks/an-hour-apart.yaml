# The members' clocks are an hour apart, but run at the right rate. When leadership passes between
# them, sessions and keys must keep their lifetimes, because the log records elapsed time and no
# clock's reading.
name: an hour apart
story: Leadership passes between clocks that are an hour apart. Nothing may expire early.
cluster: { voters: 3 }
clocks: { n1: { offset: 0s }, n2: { offset: 59m }, n3: { offset: 7m } }
workload:
  {
    kind: kv,
    clients: 4,
    rate: 60,
    mix: { get: 3, put: 4, expire: 3 },
    sessionTimeout: 5s,
    for: 12s,
  }
faults:
  - { at: 100ms, campaign: n1 }
  - { at: 3s, transfer: n2 }
  - { at: 6s, crash: leader, restart: 500ms }
  - { at: 9s, transfer: n3 }
