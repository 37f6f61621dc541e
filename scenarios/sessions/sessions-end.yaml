# Sessions expire after two seconds of cluster time, while leaders change. A session ends at the
# same log index on every member, and later commands in it are refused.
name: sessions end
story: Sessions expire while leaders change. All members agree when, and execute nothing in them afterwards.
cluster: { voters: 3 }
workload:
  {
    kind: kv,
    clients: 8,
    rate: 8,
    keys: 3,
    mix: { get: 1, put: 3, cas: 3, expire: 2 },
    sessionTimeout: 2s,
    timeout: 4s,
    retries: 20,
    for: 24s,
  }
faults:
  - { at: 4s, clients-cut: all, for: 3s }
  - { at: 9s, crash: leader, restart: 1s }
  - { at: 13s, client-storm: 0, for: 3s }
  - { at: 18s, crash-all: { restart: 500ms } }
