# Only the links from the preferred member become slow. Its bytes keep the followers from an
# election, so it must bound its queue, hand over, and not come back by its priority.
name: slow uplink
story: A leader's uplink cannot carry the writes. It gives way to the others, which can.
cluster: { voters: 3, priorities: { n1: 1 } }
workload:
  clients: 24
  callers: 1
  rate: 30
  keys: 24
  valueBytes: 11000
  mix: { put: 1 }
  timeout: 300ms
  retries: 20
  for: 6500ms
faults:
  - { at: 1s, network: { from: n1, to: n2, bandwidth: 300kbit/s }, for: 5500ms }
  - { at: 1s, network: { from: n1, to: n3, bandwidth: 300kbit/s }, for: 5500ms }
