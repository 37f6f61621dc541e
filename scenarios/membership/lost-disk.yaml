# One after another two of five members lose their disks. Each is replaced by a new member under a
# new id; the lost ids never answer again.
name: lost disk
story: Disks are lost for good, and new members replace the old ones. No member may vote under a lost id.
cluster: { voters: 5 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 2s, wipe: leader, rejoin: 300ms }
  - { at: 9s, wipe: follower, rejoin: 1s }
