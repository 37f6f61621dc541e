# Nodes join and leave three rings while leaders change. Every answer says which node owns each
# vnode and which vnodes moved. One order of all changes must explain every answer, with each vnode
# owned exactly once.
name: nodes come and go
story: Many clients resize rings while leaders change. One order of the changes must explain every ring that a client sees.
cluster: { voters: 3, snapshot: { everyEntries: 40, keep: 5 } }
workload:
  {
    kind: ring,
    clients: 6,
    rate: 60,
    keys: 3,
    mix: { get: 3, add: 4, remove: 3 },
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
