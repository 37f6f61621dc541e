# Messages of one direction wait for about an election timeout. Their answers meet requests that
# were just repeated, and leases that have just run out.
name: late messages
story: Messages to a follower, from it, and to the leader arrive about an election timeout late, while clients read at followers.
cluster: { voters: 3, raft: { forwardProposals: true, leaseReads: true } }
workload:
  {
    kind: kv,
    clients: 8,
    rate: 100,
    keys: 2,
    sticky: 60%,
    reads: { linearizable: 1, lease: 1 },
    for: 6s,
  }
faults:
  - { at: 1s, late-messages: follower, direction: inbound, length: 40%, times: 12 }
  - { at: 4s, late-messages: follower, direction: outbound, length: 70%, times: 4 }
  - { at: 5s, late-messages: leader, direction: inbound, length: 35%, times: 3 }
