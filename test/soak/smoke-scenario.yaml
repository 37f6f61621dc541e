# A short run of whole members in which one restarts. It leaves out the guarantees after the faults,
# which take a simulated minute; test/programs/findings.sim.test.ts checks those by the same command.
name: smoke
liveness: false
workload: { clients: 6, rate: 20, for: 4s }
faults:
  - { at: 500ms, crash: n1, restart: 100ms }
