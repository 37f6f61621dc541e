# A stored bit flips in the rows of a state on disk, or in the log beside them. A member that reads
# such a row stops, discards its state, and gets a new one from the leader.
name: damaged rows
story: Bits flip where members keep their state on disk. No damaged value is ever returned, and the member fetches its state from the others.
cluster: { voters: 5, state: disk, snapshot: { everyEntries: 50, keep: 5 } }
bytes: true
workload: { kind: kv, clients: 4, rate: 60, for: 20s }
faults:
  - { at: 3s, bit-rot: follower }
  - { at: 7s, bit-rot: leader }
  - { at: 11s, bit-rot: random, restart: 300ms }
  - { at: 15s, bit-rot: random }
