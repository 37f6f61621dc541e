# One frame in a hundred arrives truncated or with a flipped bit. The checksum must refuse each of
# them, so that Raft sees them as lost.
name: damaged frames
story: Frames arrive damaged. None of them may be accepted.
cluster: { voters: 3 }
network: { corrupt: 1%, truncate: 1% }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 6s, network: { corrupt: 10% }, for: 3s }
  - { at: 11s, network: { truncate: 10% }, for: 3s }
