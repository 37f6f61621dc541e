# A request for a membership change waits in the inbox of a leader that is paused until healing. If
# it were read after the members to heal are chosen, it could add voters that are not healed (L1).
# So such requests must end with the faults.
name: unread at the end
story: The leader is paused when an operator asks it to replace a follower, and resumes only at healing.
seeds: [6]
cluster: { voters: 2, turn: 20ms, force: true }
workload: { kind: kv, clients: 4, rate: 100, for: 3s }
faults:
  - { at: 2700ms, pause: leader, for: 300ms }
  - { at: 2710ms, joint-change: { add: [new], remove: [follower] } }
swarm: none
