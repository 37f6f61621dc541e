name: first-run
workload: { for: 1s, clients: 1, rate: 10 }
