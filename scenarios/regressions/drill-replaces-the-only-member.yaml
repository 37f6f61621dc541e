# A client learns the address of a new member from the old one. If there is only one, the drill must
# let its client connect before it replaces that member.
name: drill replaces the only member
story: The only member is replaced by another while the drill's client is still connecting.
seeds: [15, 29]
drill: true
cluster: { voters: 1, snapshot: { everyEntries: 1 }, turn: 0, unbound: false, force: true }
workload: { for: 200ms }
faults:
  - { at: 50ms, replace: n1 }
