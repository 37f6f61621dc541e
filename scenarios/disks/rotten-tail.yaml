# The logs are so short that a flipped bit often hits their last record. That looks like a write
# torn by a power loss, but it was acknowledged. Only the tail marker (`WITNESS`) tells the two
# apart.
name: rotten tail
story: A bit flips in the newest record of a log. The member must not mistake it for a torn write.
cluster: { voters: 5 }
bytes: true
workload: { kind: none, for: 4s }
faults:
  - { at: 1s, bit-rot: follower, restart: 300ms }
  - { at: 2s, bit-rot: follower, restart: 300ms }
  - { at: 3s, bit-rot: leader, restart: 300ms }
