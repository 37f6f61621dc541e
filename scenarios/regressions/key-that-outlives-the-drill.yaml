# While a key has a deadline, the leader records the time every second. S25 must not take those
# entries for endless work if two heartbeats take longer than that.
name: key that outlives the drill
story: A cluster with long heartbeats comes to rest, although one of its keys will expire in the far future.
seeds: [8]
cluster: { voters: 3, raft: { heartbeatInterval: 1s, electionTimeout: [2s, 4s] } }
workload: { clients: 4, rate: 40, mix: { any: 1 }, timeout: 8s, for: 8s }
drill: true
