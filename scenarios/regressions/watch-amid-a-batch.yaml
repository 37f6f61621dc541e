# On disk, a batch pauses while its scan waits for rows. A watch that begins then must not be
# promised all changes of that entry, since it has missed the writes before the scan.
name: watch amid a batch
story: Watches begin while a batch is half applied. Each receives all changes of an entry, or none.
seeds: [6]
cluster: { voters: 3, state: disk }
disk: { read: 20ms }
workload: { kind: kv, clients: 6, rate: 60, mix: { any: 1 }, watchers: 100%, for: 3s }
