# An operator types the wrong id, or forgets a step. The members must refuse with a reason, and
# change nothing.
name: mistaken requests
story: Operators request impossible membership changes. Each is refused, and nothing changes.
cluster: { voters: 3 }
workload: { kind: kv, clients: 4, rate: 50, for: 18s }
faults:
  - { at: 1s, mistaken-request: add a member that is there }
  - { at: 2s, mistaken-request: promote a voter }
  - { at: 3s, mistaken-request: remove an unknown member }
  - { at: 4s, mistaken-request: remove two voters at once }
  - { at: 5s, mistaken-request: remove all voters }
  - { at: 6s, mistaken-request: turn a voter into a learner by an update }
  - { at: 7s, mistaken-request: move a member to another data directory }
  - { at: 8s, mistaken-request: hand leadership to an unknown member }
  - { at: 9s, mistaken-request: { request: promote a voter, target: follower } }
