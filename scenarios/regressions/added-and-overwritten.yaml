# A new member gets the entry that makes it a voter, and a later leader overwrites that entry on the
# others. Nobody tells the new member, so it campaigns about every election timeout. That must depose
# no leader, even without PreVote and CheckQuorum (L3).
name: added and overwritten
story: A member whose addition was overwritten keeps campaigning, and the leader stays.
seeds: [1, 3]
cluster: { voters: 3, raft: { preVote: false, checkQuorum: false } }
workload: { clients: 2, rate: 10, for: 4s }
faults:
  - { at: 1s, stranded: change, for: 2s }
