# Runs your state machine on the members of compose.yaml. PROJECT is the folder that holds it:
#   PROJECT=/path/to/project MACHINE=machine.ts docker compose -f deploy/compose.yaml -f deploy/compose.machine.yaml up
name: seedraft-machine
services:
  n1: &machine
    environment:
      SEEDRAFT_MACHINE: /app/machine/${MACHINE:-machine.ts}
    volumes: ["${PROJECT:?name the folder of your project}:/app/machine:ro"]
  n2: *machine
  n3: *machine
