# Clocks that were never set: an hour lies between them, though all run well. Leadership passes from
# one to the other, and sessions and keys live as long as they were told, neither for ever nor for
# an instant: no clock's reading is in the log, only how much time has passed.
name: an hour apart
story: Leadership passes between clocks that are an hour apart. Nothing expires before its time.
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
