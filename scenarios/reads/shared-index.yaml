# Members work in long turns, so reads arrive together and share one request for a read index. One
# follower has a slow disk and lags. Each read must wait for that index, and not only the first.
name: shared index
story: Many clients read at once, also from a follower that lags. Every read waits for the index that they share.
cluster: { voters: 3, turn: 15ms }
workload: { clients: 12, rate: 300, keys: 4, sticky: 50%, mix: { get: 4, put: 1 }, for: 1500ms }
faults:
  - { at: 600ms, disk-slow: follower, factor: 100, for: 600ms }
