# A new member applies the log from its beginning, and learns its configuration only from a later
# entry. It must take no snapshot before that: a member that received one would forget all others,
# and a backup would name no member (S19).
name: snapshot of a newcomer
story: A new member gets the log entry by entry, and takes snapshots as often as it can. Every snapshot must contain the configuration.
seeds: [6]
cluster: { voters: 3, snapshot: { everyEntries: 2, keep: 1000 }, raft: { maxAppendEntries: 1 } }
workload: { kind: kv, for: 5s }
faults:
  - { at: 1500ms, add: new, role: voter }
  - { at: 3s, add: new, role: learner }
