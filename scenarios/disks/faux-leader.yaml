# The leader's disk stalls, but its heartbeats go on: it leads and can write nothing. It has to hand
# over or step down within about one election timeout, instead of keeping the cluster from working
# for as long as its disk stands still.
name: faux leader
story: A leader whose disk stands still gives up leadership. The others go on without it.
cluster: { voters: 5 }
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 3s, disk-stall: leader, stall: 5s }
  - { at: 11s, disk-stall: leader, stall: 5s }
  - { at: 11s, disk-slow: follower, factor: 30, for: 4s }
