# Found by swarm seed 558 (S15) once the drawing of plans left founders unbound. A cluster is begun
# by flags, and until a leader had bound the ids in the log, each member held the others to the
# incarnation that it had heard first, in memory. n2 votes for n1, which leads; n3 has heard nothing
# yet. Then n2 loses its disk, is started with its old flags, and votes again in the same term, for
# n3: two leaders in term 1 (S1). Now nobody votes before every first member has written down whom
# it met under every id (packages/replica/src/membership/bootstrap.ts).
name: founder forgotten
story: A first member votes, loses its disk, and starts with its old flags. Whoever met it before says so, and it never votes again.
cluster:
  voters: 3
  unbound: true
  raft:
    { electionTimeout: [1000, 2000], heartbeatInterval: 400, preVote: false, checkQuorum: false }
network: { latency: 5ms }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 8s }
faults:
  - { at: 140ms, partition: { shape: isolate, target: n3 }, for: 60ms }
  - { at: 150ms, campaign: n1 }
  - { at: 180ms, amnesia: n2 }
  - { at: 220ms, campaign: n3 }
