# A ring keeps the size and strategy with which it was created, so it takes many rings to try them
# all. Each changes only a few times: a wrong placement then reaches the model, before its effects
# add up and stop a member.
name: many rings
story: Nodes join and leave rings of every size and strategy. Each placement must be that of the model.
cluster: { voters: 3 }
workload:
  { kind: ring, clients: 6, rate: 200, keys: 30, mix: { get: 0, add: 3, remove: 2 }, for: 2s }
