# A program asks its embedded member for a change with an invalid field, which no frame decoder has
# checked. The leader must neither write a configuration that cannot be decoded, nor crash.
name: malformed change of members
story: A program asks its embedded member for membership changes with invalid fields. Each is refused, and nothing changes.
seeds: [6]
bytes: true
workload: { kind: kv, clients: 2, rate: 20, for: 2s }
faults:
  - { at: 1s, mistaken-request: make malformed changes }
