# Clocks jump ahead by a minute: election timeouts fire at once, leases and sessions seem long over.
# Expiry must be the same on every member, since it goes by the log and not by anybody's clock.
name: jumps
story: Clocks jump ahead. Elections come early, and what expires does so for everybody alike.
cluster: { voters: 3 }
workload:
  {
    kind: kv,
    clients: 4,
    rate: 60,
    mix: { get: 4, put: 4, expire: 3 },
    sessionTimeout: 5s,
    for: 16s,
  }
faults:
  - { at: 3s, clock-step: follower, by: 1m }
  - { at: 6s, clock-step: leader, by: 1m }
  - { at: 9s, clock-step: random, by: 500ms }
  - { at: 11s, crash: leader, restart: 500ms }
