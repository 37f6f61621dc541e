# Answers to the leader n1 take 250 ms, and without leases the others may elect n2 at any moment. A
# round proves only that n1 led when the round began. It proves nothing for a later read, since n2
# may have answered a write by then. Before each election, clients reach only n1 for a while. Then
# the requests of some are lost, so that they try another member in time.
name: slow echoes
story: The answers to a heartbeat round are slow. Reads that arrive meanwhile must wait for the next round.
cluster:
  voters: 3
  raft:
    { electionTimeout: [1000, 60000], heartbeatInterval: 900, preVote: false, checkQuorum: false }
network: { latency: 200us }
disk: { fsync: 100us }
workload:
  kind: kv
  clients: 60
  rate: 500
  keys: 1
  mix: { get: 1, put: 1 }
  readers: 40%
  timeout: 300ms
  for: 10s
faults:
  - { at: 100ms, network: { from: n2, to: n1, latency: 250ms }, for: 9s }
  - { at: 100ms, network: { from: n3, to: n1, latency: 250ms }, for: 9s }
  - { at: 1200ms, campaign: n1 }
  - { at: 1300ms, clients-cut: n2, for: 1300ms }
  - { at: 1300ms, clients-cut: n3, for: 1300ms }
  - { at: 2720ms, clients-cut: n1, direction: inbound, for: 20ms }
  - { at: 3s, campaign: n2 }
  - { at: 4s, campaign: n1 }
  - { at: 4050ms, clients-cut: n2, for: 550ms }
  - { at: 4050ms, clients-cut: n3, for: 550ms }
  - { at: 4720ms, clients-cut: n1, direction: inbound, for: 20ms }
  - { at: 5s, campaign: n3 }
  - { at: 6s, campaign: n1 }
  - { at: 6050ms, clients-cut: n2, for: 550ms }
  - { at: 6050ms, clients-cut: n3, for: 550ms }
  - { at: 6720ms, clients-cut: n1, direction: inbound, for: 20ms }
  - { at: 7s, campaign: n2 }
