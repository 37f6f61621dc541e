# A new member with its state on disk begins to receive a snapshot, which ends its watches. Another
# leader then sends it the log from the first entry instead. The watchers must still be notified, or
# they would wait for changes for ever (S20).
name: watchers of a newcomer
story: A new member abandons its first snapshot in favour of entries. Its watchers must learn that their watches have ended.
seeds: [5113~83]
cluster:
  voters: 2
  raft: { maxLogBytes: 16384, snapshotChunkBytes: 32 }
  turn: 100us
  state: disk
  unbound: true
  priorities: { n1: 2, n2: 1 }
network: { drop: 30%, duplicate: 3% }
workload:
  kind: register
  keys: 2
  mix: { get: 5, put: 3, cas: 3, batch: 1, any: 1 }
  timeout: 611128us
  clients: 5
  rate: 20
  for: 9s
faults:
  - { id: 6, at: 215273us, replace: { target: follower } }
  - { id: 7, at: 200ms, add: { role: voter } }
  - id: 10
    at: 3964028us
    interrupt-joint: { add: [new], remove: [follower], restart: 1755473us }
  - { id: 14, at: 7128406us, crash: { disk: torn, when: persist-pending, restart: 1ms } }
