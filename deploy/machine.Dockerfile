# Members that run your state machine. Build the image of seedraft first, then, in your project:
#   docker build -f node_modules/seedraft/deploy/machine.Dockerfile --build-arg MACHINE=machine.ts -t my-machine .
# The project is copied with its node_modules. List secrets and data in its .dockerignore.
FROM seedraft:0.9.0
ARG MACHINE=machine.ts
COPY --chown=node:node . /app/machine
ENV SEEDRAFT_MACHINE=/app/machine/$MACHINE
# The machine's HTTP API, which SEEDRAFT_API=http=0.0.0.0:8080 opens.
EXPOSE 8080
