# A short `swarm` in which members archive their log. The object store is slow, fails, refuses
# some kinds of requests, loses answers and expires objects.
name: archive
story: Members archive their log through all faults. A restore to any index must give the state that they had there.
swarm: all
archive: {}
cluster: { voters: 3 }
workload: { clients: 4, for: 5s }
faults:
  - { at: 2s, reboots: leader }
drill: false
