# The seed draws rounds that each lose the answers to writes, and then change what the retries meet:
# an expired session, a full state or disk, paused commands, another leader or an overload.
name: doubts
story: Writes without an answer are sent again, and refused. None may take effect twice, or after it was reported as not applied.
swarm: all
situation: in-doubt
