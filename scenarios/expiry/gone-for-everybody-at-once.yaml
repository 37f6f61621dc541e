# Short-lived keys on members whose clocks disagree: one is ten seconds ahead, one drifts, and the
# leader's freezes and jumps. A key expires at the same log index on every member, by the timestamps
# of the entries and not by any member's clock.
name: gone for everybody at once
story: Keys expire while clocks disagree and leaders change. On every member, a key must exist exactly until its deadline in cluster time.
cluster: { voters: 3, snapshot: { everyEntries: 50, keep: 5 } }
clocks:
  n1: { offset: 10s, drift: 300ppm }
  n2: { offset: 0s, drift: -300ppm }
workload:
  {
    kind: expiry,
    clients: 6,
    rate: 60,
    keys: 4,
    mix: { get: 6, put: 4, cas: 2, delete: 1, touch: 4 },
    retries: 20,
    duplicates: 10%,
    for: 20s,
  }
faults:
  - { at: 3s, crash: leader, restart: 1s }
  - { at: 6s, clock-step: leader, by: 2s }
  - { at: 9s, clock-freeze: leader, for: 1500ms }
  - { at: 12s, partition: { into: leader, clients: true }, for: 2s }
  - { at: 16s, crash-all: { restart: 700ms } }
swarm: [network]
