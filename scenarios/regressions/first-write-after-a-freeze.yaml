# Clients are frozen for longer than their sessions last, and a NAT forgets their connections. A
# write that begins afterwards must use a new session: in the old one it would be in doubt before
# it learns of the expiry, and could never be repeated.
name: first write after a freeze
story: Clients are frozen beyond their sessions, and then write.
seeds: [3]
cluster: { voters: 3 }
workload: { clients: 3, rate: 10, mix: { put: 1 }, sessionTimeout: 2s, retries: 10, for: 7s }
faults:
  - { at: 1500ms, clients-frozen: forgotten, for: 3s }
