# A member loses power while it writes a vote, and older parts of its log are damaged. It restarts
# under repair and without that vote, which it never sent. The vote must not count as durable (S10).
name: damage beside an unfinished vote
story: A member with a damaged log loses power while it writes a vote. The vote was never sent, so it may be missing.
seeds: [8, 9]
cluster: { voters: 3, raft: { preVote: false, checkQuorum: false } }
bytes: true
workload: { kind: kv, clients: 4, rate: 40, for: 16s }
faults:
  - { at: 2000ms, bit-rot: n1 }
  - { at: 2020ms, bit-rot: n1 }
  - { at: 2040ms, bit-rot: n1 }
  - { at: 2060ms, bit-rot: n1 }
  - { at: 2100ms, crash: n1, when: candidate, disk: dropped, restart: 500ms }
  - { at: 2200ms, campaign: n1 }
  - { at: 4000ms, bit-rot: n2 }
  - { at: 4020ms, bit-rot: n2 }
  - { at: 4040ms, bit-rot: n2 }
  - { at: 4060ms, bit-rot: n2 }
  - { at: 4100ms, crash: n2, when: candidate, disk: torn, restart: 500ms }
  - { at: 4200ms, campaign: n2 }
  - { at: 6000ms, bit-rot: n3 }
  - { at: 6020ms, bit-rot: n3 }
  - { at: 6040ms, bit-rot: n3 }
  - { at: 6060ms, bit-rot: n3 }
  - { at: 6100ms, crash: n3, when: candidate, disk: dropped, restart: 500ms }
  - { at: 6200ms, campaign: n3 }
  - { at: 8000ms, bit-rot: n1 }
  - { at: 8020ms, bit-rot: n1 }
  - { at: 8040ms, bit-rot: n1 }
  - { at: 8060ms, bit-rot: n1 }
  - { at: 8100ms, crash: n1, when: candidate, disk: torn, restart: 500ms }
  - { at: 8200ms, campaign: n1 }
  - { at: 10000ms, bit-rot: n2 }
  - { at: 10020ms, bit-rot: n2 }
  - { at: 10040ms, bit-rot: n2 }
  - { at: 10060ms, bit-rot: n2 }
  - { at: 10100ms, crash: n2, when: candidate, disk: dropped, restart: 500ms }
  - { at: 10200ms, campaign: n2 }
  - { at: 12000ms, bit-rot: n3 }
  - { at: 12020ms, bit-rot: n3 }
  - { at: 12040ms, bit-rot: n3 }
  - { at: 12060ms, bit-rot: n3 }
  - { at: 12100ms, crash: n3, when: candidate, disk: torn, restart: 500ms }
  - { at: 12200ms, campaign: n3 }
