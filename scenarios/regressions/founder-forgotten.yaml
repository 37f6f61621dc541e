# A cluster is bootstrapped from flags, so no id is bound to a disk yet. n2 votes for n1, loses its
# disk, restarts with its old flags, and could vote for n3 in the same term (S1, S15). So no member
# may vote until every initial member has durably recorded the incarnation that it met under each
# id.
name: founder forgotten
story: An initial member votes, loses its disk, and restarts with its old flags. The members that met it before refuse it, and it never votes again.
seeds: [6]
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
