# A swarm draws the rarer commands of the key-value store in only some of its seeds, and among many
# faults. Here a healthy cluster gets nothing else, so each short run compares hundreds with the model.
name: commands
story: Clients send every command of the key-value store. Each answer must be that of the model.
cluster: { voters: 3 }
workload: { kind: kv, clients: 6, rate: 100, mix: { get: 0, put: 0, any: 1 }, for: 1s }
