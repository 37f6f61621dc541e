# Found by swarm seeds 87147 and 35596 (S9). n1 leads term 2, and its entry reaches n5 alone; then
# n1 is paused. n2, without that entry, leads term 3; what it appends reaches nobody but the
# sleeper's door. n5 leads term 4 and commits n1's entry with n3 and n4. n1 wakes, hears n2 first,
# and drops its entry, which is committed by now: it was not counted for that, and leader
# completeness (Figure 3) speaks of the leaders of later terms only. The core did what it promises.
# The rule was wrong, and now asks of a member only what was committed in a term up to its own
# (sim/src/properties/s09-committed-stays.ts). Before, every seed failed.
name: late word of an older leader
story: A member wakes up to the word of a leader whose term is over, and drops an entry that a later leader committed with others. It gets it back from that one.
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
