# n3 still hears its leader, but one of its requests for a read index is lost. New reads arrive
# before the old ones expire, so only a repeated request ends their wait.
name: lost read index
story: A follower serves reads again after its request for a read index was lost.
cluster: { voters: 3 }
workload: { clients: 1, rate: 10, for: 10s }
steady: scans
faults:
  - { at: 0s, campaign: n1 }
  - { at: 1s, partition: { from: n3 }, for: 100ms }
