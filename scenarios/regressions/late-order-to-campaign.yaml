# A TimeoutNow that was sent before healing arrives seconds after it. L6 must not blame an unhealed
# member for the change of leader.
name: late order to campaign
story: Messages that were in flight at healing may still change the leader.
seeds: [2]
cluster: { voters: 3, raft: { transferTimeout: 5 } }
drill: false
workload: { kind: none, for: 1s }
faults:
  - { at: 1ms, campaign: n1 }
  - { at: 990ms, network: { reorder: 100%, reorderWindow: 3s }, for: 2ms }
  - { at: 991ms, transfer: n2 }
