# The scenario `machine` under a short load, which also shortens its search.
name: machine
swarm: machine
workload: { rate: 50, for: 3s }
