# The leader crashes during a joint change. The next leader finds the joint configuration in its
# log, and must be able to leave it (dissertation 4.3). Until then every decision needs both
# majorities.
name: joint leader crash
story: The leader of a joint change crashes in the middle of it. The next leader finishes the change.
cluster: { voters: 3 }
workload: { kind: kv, clients: 4, rate: 60, for: 18s }
faults:
  - { at: 2s, interrupt-joint: { add: [n4, n5], remove: [n2, n3], restart: 2s } }
  - { at: 9s, interrupt-joint: { add: [n6], remove: [leader], leave: 1s, restart: 1s } }
  # A request to leave also ends an earlier change that is stuck. None follows this one.
  - { at: 14s, interrupt-joint: { add: [n7], remove: [follower], restart: 1s } }
