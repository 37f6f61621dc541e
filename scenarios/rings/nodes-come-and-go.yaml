# Three rings, and nodes that come and go while leaders do. Every answer says who owns which vnode
# from then on, and which moved: one order of all changes must explain them all, with each vnode
# owned exactly once.
name: nodes come and go
story: Rings are resized by many clients while leaders change. Nobody may see a ring that no order of the changes explains.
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
