# Followers send receipts for long, but answer no heartbeat meanwhile. A receipt says that its
# sender is alive. It must not confirm a read, extend a lease or acknowledge an entry.
name: reads behind values
story: Reads wait behind large values on slow links. None is served because of a receipt.
cluster:
  { voters: 3, raft: { heartbeatInterval: 50, electionTimeout: [150, 300], leaseReads: true } }
network: { latency: 2ms, bandwidth: 1Mbit/s }
workload:
  clients: 8
  callers: 1
  rate: 30
  largeValues: [80000, 60000, 80000]
  mix: { put: 1, get: 20 }
  reads: { linearizable: 1, lease: 1 }
  timeout: 2s
  for: 5s
