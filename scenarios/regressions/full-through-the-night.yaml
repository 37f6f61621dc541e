# A follower's disk stays full while nothing else happens. It must not queue one more answer for
# every heartbeat.
name: full through the night
story: A disk stays full for a long time. Messages that wait for a write must not pile up.
seeds: [1]
cluster: { voters: 3 }
workload: { kind: kv, clients: 2, rate: 20, for: 30s }
faults:
  - { at: 3s, disk-full: follower, for: 26s }
