# A member with an empty state on disk commits its first entry while it writes a chunk of a
# snapshot. It abandons the snapshot, and its core must not keep waiting for that chunk.
name: entries overtake the first chunk
story: A follower answers the chunks that are sent again.
seeds: [2914]
cluster:
  {
    learners: 1,
    raft:
      {
        preVote: false,
        maxAppendEntries: 1,
        forwardProposals: true,
        transferTimeout: 800,
        electionTimeout: [150, 400],
      },
    snapshot: { everyEntries: 1, keep: 0 },
    state: mixed,
    unbound: true,
    priorities: { n1: 1, n2: 1, n3: 2, n4: 2 },
  }
network: { reorder: 30%, reorderWindow: 1s }
disk:
  {
    write: { distribution: bimodal, minimum: 400us, mean: 2ms },
    fsync: { distribution: bimodal, minimum: 4ms, mean: 20ms },
  }
clocks:
  {
    n1: { offset: 4227441us, drift: 31613ppm },
    n2: { offset: 5603351us, drift: -5% },
    n3: { offset: 8838495us, drift: -7873ppm },
    n4: { offset: 5189743us, drift: -5% },
    n5: { offset: 3330872us, drift: -5% },
    n6: { offset: 4433080us, drift: 5% },
  }
workload:
  {
    kind: sketches,
    keys: 1,
    mix: { put: 1, cas: 1, delete: 1, batch: 2, any: 3 },
    reads: { linearizable: 1, stale: 1 },
    valueBytes: 512,
    timeout: 1024ms,
    sessionless: 460204ppm,
    visitors: 15%,
    strangers: 0%,
    newcomers: 0%,
    watchers: 0%,
    clients: 3,
    rate: 30,
    for: 1501ms,
  }
blackBox: false
