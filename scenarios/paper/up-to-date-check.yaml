# Section 5.4.1: n3 gets no entries any more, but it may campaign and its requests arrive. It asks
# for votes again and again with a log that lacks what was committed; whoever has more must refuse
# it, or the next leader does not know what the last one promised.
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
