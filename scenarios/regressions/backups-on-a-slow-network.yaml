# Backups are due so often that on a slow network their requests would overlap. The leader waits
# for each answer, so there is a moment at which no request is open (L7).
name: backups on a slow network
story: Backups take longer than their interval. Once the workload has ended, no request stays open.
seeds: [1]
cluster: { voters: 3, raft: { heartbeatInterval: 1000, electionTimeout: [6000, 12000] } }
network: { latency: 250ms }
archive: { backupEvery: 1ms, latency: 1ms, failures: 0%, downtime: 0% }
workload: { clients: 1, rate: 5, timeout: 2s, for: 2s }
drill: false
faults:
  - { at: 0s, campaign: n1 }
