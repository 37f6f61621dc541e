# A slow member has its lost entries back, but not yet those that were committed while it was down,
# and so does not vote. The fault atlas must count it as impaired until it votes again, or the loss of
# another disk would leave one of three voters (L1).
name: wipe beside a repair
story: While one of three members repairs its log and lags, another must not lose its disk, or no leader could be elected again.
seeds: [9]
cluster: { voters: 3, raft: { maxAppendEntries: 1, electionTimeout: [400, 800] }, unbound: false }
bytes: true
workload: { kind: kv, clients: 12, rate: 100, for: 10s }
faults:
  - { at: 2s, misdirected-write: n3, settle: 100ms, restart: 2200ms }
  - { at: 4350ms, slow: n3, delay: 20ms, for: 5s }
  - { at: 6s, wipe: leader }
  - { at: 7s, wipe: n1 }
  - { at: 8s, wipe: n2 }
