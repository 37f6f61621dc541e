# Disks fill up: first the leader's, then those of a majority. Writes are refused with the reason,
# reads continue, and nothing is lost when there is space again.
name: no space
story: There is no space left, for a while. Writes are refused, reads are not, nothing is lost.
cluster: { voters: 3 }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 3s, disk-full: leader, for: 2s }
  - { at: 8s, disk-full: majority, for: 2s }
  - { at: 12s, disk-full: follower, for: 2s }
