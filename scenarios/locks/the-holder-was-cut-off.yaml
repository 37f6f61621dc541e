# Clients take locks and write under them, while they are cut off or answered late. Their locks
# expire and pass to others, but they keep writing when they return. None of those writes may take
# effect.
name: the holder was cut off
story: Locks expire while their holders are cut off and leaders change. A write under a lock takes effect only while its holder has the lock, whatever the holder believes.
cluster: { voters: 3, snapshot: { everyEntries: 50, keep: 5 } }
clocks:
  n1: { offset: 10s, drift: 300ppm }
  n2: { offset: 0s, drift: -300ppm }
workload:
  {
    kind: locks,
    clients: 6,
    rate: 60,
    keys: 3,
    mix: { put: 6, touch: 2, delete: 1 },
    retries: 20,
    duplicates: 10%,
    for: 20s,
  }
faults:
  - { at: 3s, crash: leader, restart: 1s }
  - { at: 6s, partition: { into: leader, clients: true }, for: 2s }
  - { at: 10s, clock-freeze: leader, for: 1500ms }
  - { at: 13s, partition: { into: leader, clients: true }, for: 2s }
  - { at: 16s, crash-all: { restart: 700ms } }
swarm: [network]
