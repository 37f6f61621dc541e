# The answer that completes a leader's removal also confirms its last read. S16 must count that
# answer.
name: read as the leader leaves
story: A leader removes itself while another member asks it for a read index. One answer ends its leadership and confirms the read, which is served.
seeds: [6]
cluster: { voters: 3, raft: { preVote: false } }
liveness: false
schedule:
  - tick n1
  - persisted n1
  - deliver n1->n2 RequestVote#0
  - persisted n2
  - deliver n2->n1 RequestVoteReply#0
  - persisted n1
  - deliver n1->n2 AppendEntries#0
  - deliver n1->n3 AppendEntries#0
  - persisted n2
  - persisted n3
  - deliver n2->n1 AppendEntriesReply#0
  - deliver n3->n1 AppendEntriesReply#0
  - remove n1 at n1
  - persisted n1
  - deliver n1->n2 AppendEntries#1
  - deliver n1->n3 AppendEntries#1
  - persisted n2
  - persisted n3
  - deliver n2->n1 AppendEntriesReply#1
  - c0#1 get k0 at n2
  - deliver n2->n1 ReadIndex#0
  - tick n1
  - tick n1
  - tick n1
  - deliver n1->n2 AppendEntries#2
  - deliver n2->n1 AppendEntriesReply#2
  - deliver n1->n3 AppendEntries#3
  - deliver n3->n1 AppendEntriesReply#2
