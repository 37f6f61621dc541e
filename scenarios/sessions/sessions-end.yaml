# Sessions that expire after two seconds of cluster time, under leaders that change. A session is
# over for everybody at the same log index, and a command under a session that is over is refused,
# never executed.
name: sessions end
story: Sessions run out while leaders change. All members agree when, and nothing is executed after.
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
