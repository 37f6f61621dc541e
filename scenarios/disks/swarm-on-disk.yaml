# The swarm, with every member's state on disk. Besides the faults that the seed draws, a member
# loses power during each kind of write to its state that the run reaches.
name: swarm on disk
story: Random faults, plus power failures while the state is being written. Every member must recover the state of a single index.
swarm: all
cluster: { state: disk }
faults:
  - { at: 500ms, crash: random, when: rows-filling, within: 20s, restart: 50ms }
  - { at: 1s, crash: random, when: contents-pending, within: 20s, restart: 50ms }
  - { at: 1500ms, crash: random, when: contents-moving, within: 20s, restart: 50ms }
  - { at: 2s, crash: random, when: rows-clearing, within: 20s, restart: 50ms }
  - { at: 3s, crash: random, when: rows-pending, restart: 50ms }
