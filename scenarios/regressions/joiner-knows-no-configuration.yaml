# A new member has applied entries, but none with a configuration. It cannot take a snapshot yet,
# and S22 must not demand one.
name: joiner knows no configuration
story: A snapshot needs a configuration.
seeds: [1977~37]
cluster: { voters: 1, raft: { preVote: false, maxAppendBytes: 64 }, snapshot: { everyEntries: 1 } }
liveness: false
schedule:
  - tick n1
  - persisted n1
  - persisted n1
  - spawn n2
  - single add learner n2 at n1
  - deliver n1->n2 AppendEntries#0
  - persisted n2
  - deliver n2->n1 AppendEntriesReply#0
  - deliver n1->n2 AppendEntries#1
  - persisted n2
  - tick n2
