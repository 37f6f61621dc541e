# Runs your state machine on the members of compose.yaml. PROJECT is the folder that holds it:
#   PROJECT=/path/to/project MACHINE=machine.ts docker compose -f deploy/compose.yaml -f deploy/compose.machine.yaml up
# Its HTTP API is at 127.0.0.1:8080, 8081 and 8082. For a web page, add SEEDRAFT_API_ORIGIN below.
name: seedraft-machine
services:
  n1: &machine
    environment:
      SEEDRAFT_MACHINE: /app/machine/${MACHINE:-machine.ts}
      SEEDRAFT_API: http=0.0.0.0:8080
      # These members have no certificate, so the ports are published only on loopback.
      SEEDRAFT_API_TLS_ONLY: "false"
    volumes: ["${PROJECT:?name the folder of your project}:/app/machine:ro"]
    ports: ["127.0.0.1:8080:8080"]
  n2:
    <<: *machine
    ports: ["127.0.0.1:8081:8080"]
  n3:
    <<: *machine
    ports: ["127.0.0.1:8082:8080"]
