# A program asked its own member for a change with a wrong field, which no frame had checked. The
# leader wrote a configuration that no member could decode, or stopped with a TypeError.
name: malformed change of members
story: A program asks its own member for changes of members with wrong fields. Each is refused, and nothing changes.
bytes: true
workload: { kind: kv, clients: 2, rate: 20, for: 2s }
faults:
  - { at: 1s, mistaken-request: make malformed changes }
