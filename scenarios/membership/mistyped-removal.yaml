# An operator names a healthy member instead of the failing one. The leader must refuse while the
# remaining voters could not commit: first beside a full disk and a crash, then beside a crash alone.
# The operator keeps asking, so each removal succeeds once the others are back. Clients stay with
# their members, which forward their writes.
name: mistyped removal
story: A healthy voter is to be removed while others fail. The leader refuses until the rest would be a majority.
cluster: { voters: 4 }
workload: { kind: kv, clients: 4, rate: 20, sticky: 100%, for: 4s }
drill: false
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 500ms, disk-full: n3, for: 1s }
  - { at: 500ms, crash: n4, restart: 1s }
  - { at: 700ms, remove: n2 }
  - { at: 2500ms, crash: n4, restart: 1s }
  - { at: 2510ms, remove: n3 }
