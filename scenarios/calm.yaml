# Five members, a good network, good disks, four clients, no faults. If this fails, nothing else is
# worth reading.
name: calm
story: A healthy cluster serves its clients. One leader, no surprises.
workload: { kind: kv, clients: 4, rate: 50, for: 20s }
