# The run ends when a write is committed in a configuration that is itself uncommitted. S21 must not
# demand a quorum of the older one.
name: committed amid a removal
story: A leader of four begins to remove a member. Two of the remaining three then commit an earlier write, which is safe, since any three of the four include one of them.
seeds: [1]
cluster: { voters: 4, raft: { preVote: false }, mixed: [{ level: 1 }] }
liveness: false
schedule:
  - tick n1
  - persisted n1
  - deliver n1->n2 RequestVote#0
  - deliver n1->n3 RequestVote#0
  - persisted n2
  - persisted n3
  - deliver n2->n1 RequestVoteReply#0
  - deliver n3->n1 RequestVoteReply#0
  - persisted n1
  - deliver n1->n2 AppendEntries#0
  - deliver n1->n3 AppendEntries#0
  - persisted n2
  - persisted n3
  - deliver n2->n1 AppendEntriesReply#0
  - deliver n3->n1 AppendEntriesReply#0
  - c0#1 put k0 at n1
  - persisted n1
  - remove n4 at n1
  - deliver n1->n2 AppendEntries#1
  - persisted n2
  - deliver n2->n1 AppendEntriesReply#1
