# Little memory is allowed for the log, so entries leave it once they are applied, long before the
# next snapshot. A follower that lacks them gets the last snapshot, and then the log from the
# leader's disk.
name: log from the disk
story: A follower gets a snapshot, and then the log from the leader's disk, while clients keep writing.
cluster:
  {
    snapshot: { everyEntries: 60, keep: 2, storedBytes: 1000000 },
    raft: { maxLogBytes: 6000, snapshotChunkBytes: 128 },
  }
swarm: all
