# Campaigns, also with real PostgreSQL and Redis (docs/services/databases.md). Build the image of seedraft
# first, then:
#   docker build -f deploy/fuzz.Dockerfile -t seedraft-fuzz:0.10.0 .
#   docker run --rm -v "$PWD:/project" -w /project seedraft-fuzz:0.10.0 fuzz
FROM seedraft:0.10.0
USER root
RUN apt-get update \
  && apt-get install -y --no-install-recommends gcc libc6-dev postgresql redis-server \
  && rm -rf /var/lib/apt/lists/*
USER node
# A small young generation suits members, and slows the simulator down.
ENV NODE_OPTIONS=
HEALTHCHECK NONE
ENTRYPOINT ["node", "/app/packages/seedraft/bin/seedraft.js"]
CMD ["fuzz"]
