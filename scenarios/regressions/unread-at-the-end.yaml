# Found by swarm seed 555 (L1): a change of members lay unread at a leader that was paused until
# everything healed. It was read after the core had been chosen, and came into force with voters
# outside the core. A bug of the simulator: faults had ended, but this request had not.
name: unread at the end
story: The leader is paused when an operator asks it to put a new member in a follower's place, and wakes only when everything heals.
cluster: { voters: 2, turn: 20ms }
workload: { kind: kv, clients: 4, rate: 100, for: 3s }
faults:
  - { at: 2700ms, pause: leader, for: 300ms }
  - { at: 2710ms, joint-change: { add: [new], remove: [follower] } }
swarm: none
