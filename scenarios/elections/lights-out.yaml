# The whole site loses power twice, during writes. The members restart at slightly different times.
name: lights out
story: All members lose power at once, with unsynced data torn. Acknowledged writes must survive.
cluster: { voters: 5 }
workload: { kind: kv, clients: 6, rate: 80, for: 14s }
faults:
  - { at: 3s, crash-all: { disk: torn, restart: 500ms, spread: 500ms } }
  - { at: 8s, crash-all: { disk: dropped, restart: 10ms, spread: 100ms } }
