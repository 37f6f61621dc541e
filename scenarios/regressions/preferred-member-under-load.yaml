# While clients write, no follower ever has the leader's whole log. A preferred member that is only
# a round trip behind must get the lead (L10).
name: preferred member under load
story: A preferred member returns, and becomes leader although clients never stop writing.
seeds: [1]
cluster: { voters: 3, priorities: { n3: 1 } }
network: { latency: 10ms }
workload: { clients: 1, rate: 5, for: 12s }
steady: writes
faults:
  - { at: 10ms, crash: n3, for: 1s }
