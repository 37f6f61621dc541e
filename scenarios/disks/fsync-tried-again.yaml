# An fsync fails and loses the dirty pages; soon after, the power goes. A member that tried the
# fsync again would have been told that all is well (the pages are clean now), gone on behind the
# hole, and acknowledged what is not on the disk.
name: fsync tried again
story: An fsync fails, and the power goes soon after. Nothing was acknowledged that the disk does not have.
cluster: { voters: 3 }
bytes: true
disk: { crash: { kept: 1, dropped: 0, torn: 0 } }
workload: { kind: kv, clients: 4, rate: 60, for: 14s }
faults:
  - { at: 2s, fsync-failure: follower, restart: 500ms }
  - { at: 2300ms, crash: followers, disk: kept, restart: 200ms }
  - { at: 5s, fsync-failure: leader, restart: 500ms }
  - { at: 5200ms, crash-all: { disk: kept, restart: 200ms } }
  - { at: 9s, fsync-failure: follower, restart: 500ms }
  - { at: 9100ms, crash-all: { disk: kept, restart: 200ms } }
