# A request needs longer to reach its member than a client waits for a silent one. The member's
# receipts show that it moves, so the client must keep the connection.
name: large write on a slow uplink
story: A client sends values that each take five times its silence to arrive.
seeds: [18]
cluster: { voters: 1 }
network: { bandwidth: 1Mbit/s }
workload:
  {
    kind: register,
    clients: 1,
    rate: 1,
    valueBytes: 300000,
    mix: { put: 1, get: 1 },
    timeout: 400ms,
    retries: 20,
    for: 12s,
  }
