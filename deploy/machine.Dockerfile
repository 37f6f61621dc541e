# Members that run your state machine. Build the image of seedraft first, then, in your project:
#   docker build -f node_modules/seedraft/deploy/machine.Dockerfile --build-arg MACHINE=machine.ts -t my-machine .
# The project is copied with its node_modules. The first stage removes the files that it names below,
# so that no layer of the image has them. Pass variables at the start: docker run --env-file .env my-machine
FROM seedraft:0.10.0 AS project
COPY --chown=node:node . /app/machine
RUN cd /app/machine && find . -name node_modules -prune -o \
  \( -name '.env*' -o -name '*.env' -o -name '.dev.vars*' -o -name .npmrc -o -name .git -o -name .seedraft \
  -o -path './runs/*-seed-*' -o -type f \( -path ./secret -o -path ./tokens \) \) \
  -prune -exec rm -rf {} +

FROM seedraft:0.10.0
ARG MACHINE=machine.ts
COPY --from=project --chown=node:node /app/machine /app/machine
ENV SEEDRAFT_MACHINE=/app/machine/$MACHINE
# The machine's HTTP API, which SEEDRAFT_API=http=0.0.0.0:8080 opens.
EXPOSE 8080
