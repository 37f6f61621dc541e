name: unmet
cluster: { voters: 3 }
workload: { for: 300ms }
expect: violation S1
