# A leader repeats an entry once per heartbeat, and each heartbeat takes only three steps. S25 must
# measure a schedule by the leader's clock.
name: resent at each tick
story: A follower answers every heartbeat, but never gets the leader's first entry.
seeds: [1]
cluster: { voters: 2, raft: { preVote: false } }
liveness: false
schedule:
  - tick n1
  - persisted n1
  - deliver n1->n2 RequestVote#0
  - persisted n2
  - deliver n2->n1 RequestVoteReply#0
  - persisted n1
  - tick n1
  - tick n1
  - deliver n1->n2 AppendEntries#1
  - deliver n2->n1 AppendEntriesReply#0
  - tick n1
  - deliver n1->n2 AppendEntries#3
  - deliver n2->n1 AppendEntriesReply#1
  - tick n1
  - deliver n1->n2 AppendEntries#5
  - deliver n2->n1 AppendEntriesReply#2
  - tick n1
  - deliver n1->n2 AppendEntries#7
  - deliver n2->n1 AppendEntriesReply#3
  - tick n1
  - deliver n1->n2 AppendEntries#9
  - deliver n2->n1 AppendEntriesReply#4
  - tick n1
  - deliver n1->n2 AppendEntries#11
  - deliver n2->n1 AppendEntriesReply#5
  - tick n1
  - deliver n1->n2 AppendEntries#13
  - deliver n2->n1 AppendEntriesReply#6
  - tick n1
  - deliver n1->n2 AppendEntries#15
  - deliver n2->n1 AppendEntriesReply#7
  - tick n1
  - deliver n1->n2 AppendEntries#17
  - deliver n2->n1 AppendEntriesReply#8
  - tick n1
  - deliver n1->n2 AppendEntries#19
  - deliver n2->n1 AppendEntriesReply#9
  - tick n1
  - deliver n1->n2 AppendEntries#21
  - deliver n2->n1 AppendEntriesReply#10
  - tick n1
  - deliver n1->n2 AppendEntries#23
  - deliver n2->n1 AppendEntriesReply#11
