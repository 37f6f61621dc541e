# The followers commit writes that the leader's disk does not store. The leader steps down, and
# cannot apply them. It still answers probes, so it must end those requests itself (S25.majority).
name: writes at a stalled disk
story: A leader's disk hangs while writes are open. Their clients get their results from the next leader.
seeds: [1]
cluster: { voters: 3 }
workload: { rate: 20, timeout: 300ms, retries: 20, for: 5s }
faults:
  - { at: 1s, disk-stall: leader, stall: 4s }
