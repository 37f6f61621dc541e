# The operator's classic mistake: the disk is gone, and the member is started again under its old id
# over an empty directory. It could vote a second time in a term, and acknowledge what it does not
# have. Its incarnation gives it away: MEMBER_WIPED.
name: back without memory
story: A member returns under its old id with an empty disk. It is refused until it is replaced properly.
cluster: { voters: 3 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 18s }
faults:
  - { at: 3s, amnesia: follower }
  - { at: 11s, amnesia: leader }
