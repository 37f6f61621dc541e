# A few bytes of a command can fill a Bloom filter, so each write reserves what it may take. Each
# member counted only the writes of its own clients. The leader must count those of all members, and
# let them wait.
name: writes through two followers
story: Clients of all members merge Bloom filters at once, near the limit of the state.
cluster: { voters: 3, limits: { maxStateBytes: 1000000 } }
workload:
  kind: sketches
  clients: 6
  rate: 200
  sticky: 100%
  mix: { get: 1, add: 1, merge: 8, remove: 1 }
  for: 1s
seeds: [1]
