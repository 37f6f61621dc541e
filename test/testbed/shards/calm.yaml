name: calm
workload: { for: 300ms }
