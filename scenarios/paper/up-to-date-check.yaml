# Section 5.4.1: n3 receives no more entries, but its vote requests still arrive. It keeps
# campaigning with a log that lacks committed entries. Members with a more complete log must refuse
# it, or those entries would be lost.
name: up-to-date check
story: A member without the latest entries keeps campaigning. It is never elected.
cluster: { voters: 3, raft: { preVote: false, checkQuorum: false } }
workload: { kind: kv, clients: 4, rate: 60, for: 14s }
faults:
  - { at: 1s, partition: { into: n3, types: [AppendEntries, InstallSnapshot] }, for: 8s }
  - { at: 4s, crash: leader, when: uncommitted, restart: 1s }
  - { at: 4050ms, campaign: n3 }
  - { at: 4200ms, campaign: n3 }
  - { at: 7s, crash: leader, when: uncommitted, restart: 1s }
  - { at: 7050ms, campaign: n3 }
