# One frame in a hundred arrives with a flipped bit or cut short. The checksum must refuse every one
# of them; to Raft they are lost.
name: damaged frames
story: Frames arrive damaged. None is believed.
cluster: { voters: 3 }
network: { corrupt: 1%, truncate: 1% }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 16s }
faults:
  - { at: 6s, network: { corrupt: 10% }, for: 3s }
  - { at: 11s, network: { truncate: 10% }, for: 3s }
