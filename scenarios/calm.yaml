# Five members, four clients, a good network, good disks and no faults. If this fails, start here.
name: calm
story: A healthy cluster serves its clients under a single leader.
workload: { kind: kv, clients: 4, rate: 50, for: 20s }
