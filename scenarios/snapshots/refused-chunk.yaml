# n3 returns after the log was compacted, and its full disk refuses the first chunks. Once it has
# space again, the transfer must begin anew, although nobody writes.
name: refused chunk
story: A follower gets its snapshot after its disk has refused a part of it.
cluster: { voters: 3, snapshot: { everyEntries: 10, keep: 0 } }
workload: { clients: 1, rate: 40, mix: { put: 1 }, for: 12s }
steady: none
faults:
  - { at: 0s, campaign: n1 }
  - { at: 500ms, crash: n3, restart: 1500ms }
  - { at: 1500ms, client-storm: { rate: 0 }, for: 10500ms }
  - { at: 2001ms, disk-full: n3, for: 600ms }
