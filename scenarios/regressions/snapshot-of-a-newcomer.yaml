# Found by swarm seed 39 (S19). A member that was added to the cluster applies the log from its
# beginning, and learns only from a later entry to which configuration it belongs. It took snapshots
# on the way, with a configuration without members: whoever got one later forgot all others, and a
# backup from there named no member. The member was wrong: it takes a snapshot once it knows its
# configuration (packages/replica/src/state/state.ts).
name: snapshot of a newcomer
story: A new member gets the log entry by entry, and takes snapshots as often as it can. None may forget who belongs to the cluster.
cluster: { voters: 3, snapshot: { everyEntries: 2, keep: 1000 }, raft: { maxAppendEntries: 1 } }
workload: { kind: kv, for: 5s }
faults:
  - { at: 1500ms, add: new, role: voter }
  - { at: 3s, add: new, role: learner }
