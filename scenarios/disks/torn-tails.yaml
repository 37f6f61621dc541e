# Members lose power during writes, which tears the last records. Recovery truncates a torn tail,
# and everything acknowledged comes before it.
name: torn tails
story: Writes are torn at crashes. Recovery tells a torn tail from damage, and nothing acknowledged is in the tail.
cluster: { voters: 3 }
disk:
  {
    fsync: { distribution: exponential, minimum: 1ms, mean: 5ms },
    crash: { kept: 0, dropped: 0, torn: 1 },
  }
bytes: true
workload: { kind: kv, clients: 6, rate: 80, for: 16s }
faults:
  - { at: 2s, crash: leader, when: persist-pending, disk: torn, restart: 300ms }
  - { at: 5s, crash: follower, when: persist-pending, disk: torn, restart: 300ms }
  - { at: 8s, crash-all: { disk: torn, restart: 300ms, spread: 300ms } }
  - { at: 12s, crash: majority, disk: torn, restart: 300ms }
