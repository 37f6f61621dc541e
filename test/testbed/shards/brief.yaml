name: brief
swarm: machine
workload: { for: 200ms }
