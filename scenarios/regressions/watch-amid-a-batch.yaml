# On disk a batch pauses while its scan waits for rows. A watch that began then was promised every
# change after the entry before, and missed the writes that stood before the scan.
name: watch amid a batch
story: Watches begin while a batch is half applied. Each hears all changes of an entry, or none.
cluster: { voters: 3, state: disk }
disk: { read: 20ms }
workload: { kind: kv, clients: 6, rate: 60, mix: { any: 1 }, watchers: 100%, for: 3s }
