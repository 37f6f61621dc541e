# With election timeouts of many seconds, the healed network may take seconds too. The session for
# the test write after healing must not expire before it is used (L2).
name: sessions shorter than a round trip
story: The network is slow and sessions are short. Once everything is healed, a client whose session lasts longer than a round trip is answered.
seeds: [1, 2]
cluster: { voters: 3, raft: { electionTimeout: [11s, 22s], heartbeatInterval: 1900ms } }
workload: { kind: register, clients: 1, rate: 5, for: 60s, sessionTimeout: 1s }
