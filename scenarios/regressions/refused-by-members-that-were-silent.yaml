# A client sends a request to one silent member after another, and waits only for the last one's
# answer. S25 must not count the late refusals of the others against the client.
#
# Seeds: 11521
name: refused by members that were silent
story: Answers are so slow that a client asks several members, and all of them refuse.
cluster:
  voters: 3
  learners: 1
  raft: { preVote: false, leaseReads: true, maxEntryBytes: 1024, electionTimeout: [60, 63] }
  snapshot: { everyEntries: 1, keep: 5 }
  turn: 20ms
  state: disk
network:
  latency: { distribution: bimodal, minimum: 66us, mean: 200us }
  asymmetry: 4988776ppm
  duplicate: 10%
  capacity: 11
workload:
  kind: register
  keys: 30
  mix: { put: 6, cas: 4, delete: 1, expire: 1, batch: 2 }
  valueBytes: 1
  timeout: 2007984us
  sessionless: 462859ppm
  readers: 30%
  visitors: 15%
  sessionTimeout: 3s
  clients: 62
  rate: 29
  for: 4912ms
bytes: true
blackBox: false
liveness: false
faults:
  - { id: 6, at: 1816718us, for: 3095282us, network: { latency: { minimum: 20ms, mean: 200ms } } }
