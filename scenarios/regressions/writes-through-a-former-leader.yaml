# Clients that are idle during a handover get no refusal, so nothing sends them to the new leader.
# Their writes must not pile up in the slow uplink of the former one, which forwards them (S25).
name: writes through a former leader
story: A leader with a slow uplink hands over, and its clients follow with their next writes.
seeds: [35]
cluster:
  {
    voters: 3,
    raft: { forwardProposals: true, heartbeatInterval: 50, electionTimeout: [150, 300] },
  }
workload:
  {
    clients: 24,
    callers: 1,
    rate: 16,
    valueBytes: 22500,
    mix: { put: 1 },
    timeout: 300ms,
    retries: 20,
    for: 7s,
  }
faults:
  - { at: 1s, network: { from: leader, to: n1, bandwidth: 600kbit/s }, for: 6s }
  - { at: 1s, network: { from: leader, to: n2, bandwidth: 600kbit/s }, for: 6s }
  - { at: 1s, network: { from: leader, to: n3, bandwidth: 600kbit/s }, for: 6s }
