# Found by swarm (seed 483 of its day): L1, no leader can be elected any more. Here seed 10 shows
# it. A member repairs its log and falls behind the leader's commitIndex faster than it catches up:
# until it has, it does not vote. The fault atlas took it for whole as soon as it had back what was
# lost, and permitted the loss of another disk: of three voters one was left.
name: wipe beside a repair
story: While one of three members repairs its log and lags, another must not lose its disk, or nobody could ever lead again.
cluster: { voters: 3, raft: { maxAppendEntries: 1, electionTimeout: [400, 800] } }
bytes: true
workload: { kind: kv, clients: 12, rate: 100, for: 10s }
faults:
  - { at: 3900ms, misdirected-write: n3, settle: 100ms, restart: 300ms }
  - { at: 4350ms, slow: n3, delay: 20ms, for: 5s }
  - { at: 6s, wipe: leader }
  - { at: 7s, wipe: n1 }
  - { at: 8s, wipe: n2 }
