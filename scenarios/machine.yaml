# The seed decides the load and the faults, among those that can break a state machine: restarts,
# snapshots, retries, new leaders, cluster time and upgrades. Disks and frames are left to `swarm`.
# `seedraft fuzz` runs this for a machine of defineMachine when no scenario is named.
name: machine
story: Many commands, while members restart, restore snapshots and take turns as leader. All must compute the same states and results.
swarm: machine
