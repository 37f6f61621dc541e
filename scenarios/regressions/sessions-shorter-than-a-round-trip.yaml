# Found by swarm seed 2152 (L2). With election timeouts of many seconds the healed network may take
# seconds, too. The session of the client that then asks for a fresh write expired before it was
# used, and was opened again and again (sim/src/clients/clients.ts). Failed under seeds 1, 2.
name: sessions shorter than a round trip
story: The network is slow and sessions are short. Once everything is healed, a client whose session lasts longer than a round trip is answered.
cluster: { voters: 3, raft: { electionTimeout: [11s, 22s], heartbeatInterval: 1900ms } }
workload: { kind: register, clients: 1, rate: 5, for: 60s, sessionTimeout: 1s }
