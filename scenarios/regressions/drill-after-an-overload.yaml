# n1 hands over because its links are overloaded, and then must not lead by its priority for a
# while (S26). So the drill must not give it a priority and demand that it leads.
name: drill after an overload
story: A member that has handed over for its slow uplink is not blamed for declining the lead.
seeds: [1]
cluster: { voters: 3 }
workload:
  {
    clients: 24,
    callers: 1,
    rate: 30,
    keys: 2,
    valueBytes: 11000,
    mix: { put: 1 },
    timeout: 300ms,
    retries: 20,
    for: 2500ms,
  }
drill: true
faults:
  - { at: 0s, campaign: n1 }
  - { at: 300ms, network: { from: n1, to: n2, bandwidth: 300kbit/s }, for: 2200ms }
  - { at: 300ms, network: { from: n1, to: n3, bandwidth: 300kbit/s }, for: 2200ms }
