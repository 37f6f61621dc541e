# Leadership is on its way to a member that dies as soon as it has the old leader's vote.
# "Transferred" was said at the vote, though another member led in the end, or nobody for a while.
name: heir dies at once
story: The member that is to lead next dies as it wins. Nobody is told that it leads.
cluster: { voters: 3 }
network: { latency: 20ms }
workload: { kind: kv, clients: 4, rate: 60, for: 10s }
faults:
  - { at: 3s, transfer: n2 }
  - { at: 3090ms, crash: n2, for: 1s }
  - { at: 6s, transfer: n3 }
  - { at: 6090ms, crash: n3, for: 1s }
