# An fsync fails and loses the dirty pages, and the power fails soon after. A retried fsync would
# succeed, because the pages are now clean. The member would then write past the hole, and
# acknowledge data that is not on the disk.
name: fsync tried again
story: An fsync fails, and the power fails soon after. Everything acknowledged must be on the disk.
cluster: { voters: 3 }
bytes: true
disk: { crash: { kept: 1, dropped: 0, torn: 0 } }
# A write spans several sectors, so that the next one does not fill the hole by chance.
workload: { kind: kv, clients: 4, rate: 60, valueBytes: 2000, for: 14s }
faults:
  - { at: 2s, fsync-failure: follower, restart: 500ms }
  - { at: 2300ms, crash: followers, disk: kept, restart: 200ms }
  - { at: 5s, fsync-failure: leader, restart: 500ms }
  - { at: 5200ms, crash-all: { disk: kept, restart: 200ms } }
  - { at: 9s, fsync-failure: follower, restart: 500ms }
  - { at: 9100ms, crash-all: { disk: kept, restart: 200ms } }
