# Nothing has a deadline, so the idle leader writes nothing. A follower that restarts knows only the
# time of the last entry, and would lose the idle time if it became leader (L10).
name: restart in an idle cluster
story: A member that restarts in an idle cluster learns the cluster time.
seeds: [1]
cluster: { voters: 3 }
workload: { clients: 1, rate: 20, mix: { put: 1 }, for: 15s }
steady: none
faults:
  - { at: 1s, client-storm: { rate: 0 }, for: 14s }
  - { at: 5s, crash: follower, restart: 200ms }
