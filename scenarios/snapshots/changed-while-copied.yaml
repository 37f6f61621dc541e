# Backups read a frozen state in small pieces, with pauses, while clients run arbitrary commands.
# Keys and whole namespaces disappear before the copy gets to them, and must still be in it (Raft
# paper, section 7: copy-on-write).
name: changed while copied
story: Keys are deleted and namespaces flushed while the state is copied. Each copy is the state at its index.
cluster: { voters: 3, state: memory, raft: { snapshotChunkBytes: 128 } }
workload:
  { kind: kv, clients: 8, rate: 300, keys: 30, mix: { get: 0, put: 1, any: 6 }, for: 2500ms }
faults:
  - { at: 700ms, backup: { target: n1, pause: 30ms } }
  - { at: 1s, backup: { target: n2, pause: 30ms } }
  - { at: 1300ms, backup: { target: n3, pause: 30ms } }
