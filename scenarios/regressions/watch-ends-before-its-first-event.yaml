# When the network is healed, the end of a watch overtakes its first event. The rule for credits
# must not keep counting the watch as open.
name: watch ends before its first event
story: Any answer returns the credit of a watch.
seeds: [11496]
cluster:
  {
    voters: 2,
    mixed:
      [
        { leaseReads: true, electionTimeout: [2850, 4343] },
        { leaseReads: true, electionTimeout: [11400, 17372] },
        { leaseReads: false, electionTimeout: [5700, 8686] },
      ],
  }
network: { latency: { distribution: bimodal, minimum: 20ms, mean: 200ms } }
workload:
  {
    keys: 10,
    mix: { put: 1, delete: 1, batch: 2 },
    timeout: 8265904us,
    watchers: 20%,
    sessionTimeout: 10s,
    clients: 1,
    rate: 52,
    for: 208ms,
  }
blackBox: false
