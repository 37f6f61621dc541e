# Fails under --seed 1+search

name: machine
story: 'Shrunk from machine, seed 1+search. It breaks MACHINE: spend() broke the invariant "no debt". State:
  {"rows":Table {},"credit":-1}.'
calls:
  - { seed: 1, f: spend }
  - { seed: 2, f: spend }
  - { seed: 3, f: spend }
