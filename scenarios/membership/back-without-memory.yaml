# A classic operator error: a disk is lost, and the member is restarted under its old id with an
# empty directory. It could vote twice in a term, and acknowledge entries that it lacks. Its new
# incarnation reveals it (MEMBER_WIPED).
name: back without memory
story: A member returns under its old id with an empty disk. It is refused until it is replaced properly.
cluster: { voters: 3, unbound: false }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 18s }
faults:
  - { at: 3s, amnesia: follower }
  - { at: 11s, amnesia: leader }
