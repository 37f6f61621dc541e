# n1 leads term 2, gets its entry only to n5, and is paused. n2 leads term 3 without that entry, and
# its own entries reach only n1's inbox. n5 leads term 4, and commits n1's entry with n3 and n4. n1
# resumes, reads n2's messages first, and drops the committed entry. That is legal: n1 was not
# counted for the commit, and leader completeness (Figure 3) concerns only later terms. S9 may
# demand only what was committed in terms up to the member's own.
name: late word of an older leader
story: A member resumes, follows the leader of an outdated term, and drops an entry that a later leader committed without it. That leader sends it again.
seeds: [6]
cluster:
  voters: 5
  raft:
    electionTimeout: [1000, 600000]
    heartbeatInterval: 100
    preVote: false
    checkQuorum: false
    maxAppendEntries: 1
    maxInflightMessages: 1
  logs: { n1: [1], n2: [1], n3: [1], n4: [1], n5: [1] }
network: { latency: 10ms }
workload: { kind: none, for: 6s }
liveness: false
faults:
  - { at: 1500ms, partition: { groups: [[n1], [n2, n3, n4]], types: [AppendEntries] }, for: 500ms }
  - { at: 1550ms, campaign: n1 }
  - { at: 2s, pause: n1, for: 2s }
  - { at: 2s, partition: { groups: [[n2], [n3, n4, n5]], types: [AppendEntries] }, for: 1s }
  - { at: 2050ms, campaign: n2 }
  - { at: 2500ms, campaign: n5 }
