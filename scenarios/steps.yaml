# The seed decides the cluster and its settings. A search then chooses each step of many short runs:
# messages, writes, ticks, crashes, reads, snapshots and changes of members. After some runs, the faults
# of a majority end, and it must recover.
name: steps
story: Faults strike in the middle of rare exchanges. Nothing acknowledged may be lost, and no two clients may see contradictory histories.
swarm: all
search: steps
