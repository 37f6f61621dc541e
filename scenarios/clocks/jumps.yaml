# Clocks jump ahead by a minute: election timeouts fire at once, and leases and sessions seem long
# expired. Expiry follows the log and not a member's clock, so it must be the same on every member.
name: jumps
story: Clocks jump ahead and cause early elections. Expiry must be the same on every member.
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
