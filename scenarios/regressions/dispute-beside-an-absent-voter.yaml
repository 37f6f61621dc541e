# A disputed member sends its state to nobody, so the absent voter can catch up only from the log.
# Snapshots in the dispute must keep that log, on both members and across their restarts.
name: dispute beside an absent voter
story: One voter is down while another diverges. The two that run take snapshots and restart. When the third returns, a majority serves again.
seeds: [1, 2, 3]
cluster: { voters: 3, snapshot: { everyEntries: 1000, keep: 0 } }
workload: { kind: kv, clients: 2, rate: 10, for: 13500ms }
faults:
  - { at: 1s, crash: n3, restart: 6500ms }
  - { at: 1100ms, wrong-state: n2, kind: diverged, for: 12400ms }
  - { at: 6500ms, snapshot: all }
  - { at: 6800ms, crash: n1, restart: 50ms }
  - { at: 7s, own: SIGTERM, target: n2, for: 50ms }
