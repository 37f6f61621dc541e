# Counters and filters that many clients add to, unite and delete while leaders change and members
# come back from snapshots. A sketch may stray from the set it stands for by as much as it says; it
# may never forget an element, and all members must have the same bytes.
name: unions and strangers
story: Sketches are added to, united and deleted while leaders change. No order of the changes may leave one without an element that was added.
cluster: { voters: 3, snapshot: { everyEntries: 40, keep: 5 } }
workload:
  {
    kind: sketches,
    clients: 6,
    rate: 60,
    keys: 3,
    mix: { get: 3, add: 3, merge: 2, remove: 1 },
    retries: 20,
    duplicates: 10%,
    for: 20s,
  }
faults:
  - { at: 3s, partition: { into: leader, clients: true }, for: 2s }
  - { at: 7s, crash: leader, restart: 800ms }
  - { at: 12s, crash-all: { restart: 500ms } }
  - { at: 16s, transfer: follower }
swarm: [network]
