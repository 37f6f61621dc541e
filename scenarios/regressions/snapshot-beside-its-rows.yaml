# A member with its state on disk has loaded a received snapshot into its rows, and crashes before
# it has deleted the snapshot's bytes. It starts from the rows, and must still delete the bytes,
# although no further snapshot is due.
name: snapshot beside its rows
story: A member restarts with a snapshot that its rows have replaced. It does not keep its state twice.
seeds: [5, 7]
cluster:
  {
    voters: 3,
    state: disk,
    snapshot: { everyEntries: 100000, keep: 0, storedBytes: 0 },
    turn: 0,
    unbound: false,
  }
workload: { rate: 200, mix: { put: 1 }, for: 2500ms }
disk: { read: 20ms }
bytes: true
faults:
  - { at: 0s, campaign: n1 }
  - { at: 600ms, partition: { around: n3 }, for: 1s }
  - { at: 1400ms, snapshot: n1 }
  - { at: 1600ms, crash: n3, when: rows-pending, disk: kept, restart: 10ms }
