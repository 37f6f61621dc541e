# The scenario `swarm` under a short load, which also shortens the search of a definition with tables.
name: smoke
swarm: all
workload: { rate: 40, for: 2s }
