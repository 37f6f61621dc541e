# In memory, members with other levels stand for versions of a class whose digests differ.
name: other digests
story: Two voters run versions of a class with different digests, so neither has a majority. Both go on serving.
cluster: { voters: 2, mixed: [{ level: 6 }, { level: 7 }] }
workload: { kind: kv, clients: 2, rate: 10, for: 6s }
