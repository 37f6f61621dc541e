# Found by swarm seed 55432 (S11). Leaders that are cut off append entries which the next leader's
# overwrite. Much later a bit flips in the write that did so: what recovery reads before the damage
# ends with the overwritten entries. The member knows how far its log once went, votes for nobody
# and acknowledges nothing before that much is back, and the leader overwrites the old entries once
# more. The core did what it promises; the rule took that for the loss of acknowledged entries, and
# looks now at what was acknowledged there (sim/src/properties/s11-acknowledged-is-durable.ts).
# Failed under seeds 26, 27, 32, 39.
name: overwritten entry returns
story: Followers whose old leaders' entries were overwritten find that write damaged on their disks, and with it the overwritten entries. They are repaired by the leader.
bytes: true
cluster: { voters: 3 }
network: { latency: { minimum: 1ms, mean: 3ms } }
workload: { kind: kv, clients: 4, rate: 80, for: 5s }
faults:
  - { at: 10ms, campaign: n1 }
  - { at: 1s, for: 900ms, partition: { shape: isolate-leader } }
  - { at: 1800ms, crash: { target: n1, disk: kept, restart: 200ms } }
  - { at: 2400ms, bit-rot: { target: n1, restart: 100ms } }
  - { at: 2800ms, bit-rot: { target: n1, restart: 100ms } }
  - { at: 3200ms, bit-rot: { target: n1, restart: 100ms } }
  - { at: 3600ms, bit-rot: { target: n1, restart: 100ms } }
