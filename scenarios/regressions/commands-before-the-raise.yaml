# A leader that took commands before it had raised the level ran them by older rules: effects lacked
# their owner and bounds, and transactions were not undone. Here clients that have sessions already
# wait for the first leader of this version, while one member stays down.
name: commands before the raise
story: A busy cluster at feature level 5 is stopped, and two of its members start on this version.
seeds: [1]
cluster: { voters: 3, mixed: [{ level: 5 }] }
workload: { clients: 8, rate: 400, retries: 10, for: 2s }
faults:
  - { at: 700ms, crash: n1, restart: 50ms }
  - { at: 700ms, crash: n2, restart: 50ms }
  - { at: 700ms, crash: n3, restart: 1s }
