# Each seed draws many short-lived clusters of the Raft core alone, without replica, store or
# clients. The seed 7+cluster3 runs only the third cluster of seed 7.
name: bare
story: Faults follow each other within an election. Nothing committed may be lost, and no read may be stale.
swarm: all
bare: true
