# A request to remove the leader is still open when the faults end. Whether or not it takes effect,
# L6 must not report a lost leader.
name: leader removed in the liveness phase
story: An operator asks to remove the leader shortly before the faults end.
seeds: [17638]
cluster:
  {
    voters: 3,
    learners: 2,
    raft: { heartbeatInterval: 1226, maxInflightBytes: 64, electionTimeout: [1302, 2278] },
  }
network:
  {
    latency: { distribution: exponential, minimum: 33333us, mean: 200ms },
    asymmetry: 3063902ppm,
    corrupt: 7888ppm,
  }
workload:
  {
    kind: locks,
    keys: 10,
    mix: { get: 2, put: 1, delete: 1, batch: 1 },
    timeout: 5902248us,
    clients: 1,
    rate: 50,
    for: 4s,
  }
blackBox: false
faults:
  - {
      id: 5,
      at: 927505us,
      for: 1116457us,
      network: { reorder: 189729ppm, reorderWindow: 359734us },
    }
  - {
      id: 9,
      at: 3811345us,
      interrupt-joint:
        { add: [new, new], remove: [leader, follower], when: committed, restart: 2658776us },
    }
