# The leader's disk stalls while its heartbeats continue, so it leads but cannot write. It must hand
# over or step down within about one election timeout, instead of blocking the cluster for the whole
# stall.
name: faux leader
story: A leader whose disk stalls gives up leadership. The others continue without it.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 3s, disk-stall: leader, stall: 5s }
  - { at: 11s, disk-stall: leader, stall: 5s }
  - { at: 11s, disk-slow: follower, factor: 30, for: 4s }
