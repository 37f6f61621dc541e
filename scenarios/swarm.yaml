# The seed decides everything: the cluster, the network, the workload, and which faults occur when.
# `seedraft fuzz` runs this when no scenario is named.
name: swarm
story: The seed decides everything. Nothing acknowledged may be lost, and no two clients may see contradictory histories.
swarm: all
