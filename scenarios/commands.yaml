# A swarm draws the rarer commands of the key-value store in only some of its seeds, and among many
# faults. Here a healthy cluster gets nothing else, so each short run compares hundreds with the model.
# The state is full now and then, and must still accept the commands that add nothing.
name: commands
story: Clients send every command of the key-value store. Each answer must be that of the model.
cluster: { voters: 3, limits: { maxStateBytes: 6000 } }
workload: { kind: kv, clients: 6, rate: 100, mix: { get: 0, put: 0, any: 1 }, for: 1s }
