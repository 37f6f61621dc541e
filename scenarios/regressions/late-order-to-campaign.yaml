# A TimeoutNow that was sent before healing arrives seconds after it. L6 must not blame an unhealed
# member for the change of leader.
name: late order to campaign
story: Messages that were in flight at healing may still change the leader.
seeds: [114]
cluster:
  {
    voters: 3,
    raft:
      {
        heartbeatInterval: 1773,
        leaseReads: true,
        maxInflightMessages: 3,
        autoPromote: true,
        transferTimeout: 5376,
        electionTimeout: [2036, 2688],
      },
    mixed:
      [
        { leaseReads: true, electionTimeout: [2036, 2688] },
        { level: 1, leaseReads: true, electionTimeout: [6108, 8064] },
        { level: 1, leaseReads: false, electionTimeout: [4072, 5376] },
      ],
    unbound: true,
  }
network:
  {
    latency: { distribution: bimodal, minimum: 25ms, mean: 200ms },
    asymmetry: 4428723ppm,
    duplicate: 10%,
    reorder: 30%,
    reorderWindow: 1s,
  }
workload:
  {
    keys: 1,
    mix: { get: 3, put: 5, cas: 2, delete: 1, expire: 1, batch: 1 },
    timeout: 7285960us,
    readers: 60%,
    newcomers: 30%,
    sessionTimeout: 3s,
    rate: 25,
    for: 16201ms,
  }
blackBox: false
faults:
  - { id: 4, at: 4611605us, replace: { target: leader } }
  - { id: 52, at: 11703998us, transfer: { to: lagging follower } }
