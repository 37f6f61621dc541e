# The leader's disk fills, and the other two go on. It hears the new leader and answers probes, so
# its clients notice nothing. It must end their watches, and refuse new ones (S23.watch-age).
name: watches beside a full disk
story: A member cannot write, and applies nothing more. Its watchers must move to another member.
seeds: [1]
cluster: { voters: 3 }
workload: { kind: kv, clients: 6, rate: 6, watchers: 100%, for: 5s }
faults:
  - { at: 1500ms, disk-full: leader, for: 3s }
