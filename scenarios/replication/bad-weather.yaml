# For the whole run, the network drops, duplicates and reorders one message in ten, over links of
# unequal speed.
name: bad weather
story: Messages are lost, duplicated and reordered all the time. The cluster may be slow, but must be correct.
cluster: { voters: 5 }
network:
  latency: { distribution: exponential, minimum: 500us, mean: 5ms }
  asymmetry: 3
  drop: 10%
  duplicate: 10%
  reorder: 10%
  reorderWindow: 50ms
workload: { kind: kv, clients: 6, rate: 60, timeout: 300ms, retries: 20, for: 20s }
faults:
  - { at: 8s, network: { drop: 40% }, for: 3s }
