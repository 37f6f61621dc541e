# Everything is left to the seed: the cluster, the weather, the workload, and which faults strike
# when. What `seedraft fuzz` runs when no scenario is named.
name: swarm
story: Whatever the seed says. Nothing acknowledged may be lost, and no two clients may see histories that contradict each other.
swarm: all
