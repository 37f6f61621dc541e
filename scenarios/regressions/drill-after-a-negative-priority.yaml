# A leader with a negative priority hands over to a voter with a higher one. The drill demands that
# the leader stays, so it must reset such priorities first.
name: drill after a negative priority
story: An operator gives two members a negative priority. Later transfers to them must last.
seeds: [1]
cluster: { voters: 3 }
workload: { for: 1s }
drill: true
faults:
  - { at: 0s, campaign: n1 }
  - { at: 400ms, update: n2, priority: -1 }
  - { at: 600ms, update: n3, priority: -1 }
