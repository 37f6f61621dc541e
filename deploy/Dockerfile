# One member of a cluster: docker build -f deploy/Dockerfile -t seedraft:0.10.0 .
FROM node:26-bookworm-slim AS build
WORKDIR /app
COPY package.json package-lock.json .npmrc tsconfig.json ./
COPY .config .config
COPY packages packages
COPY sim sim
COPY scenarios scenarios
COPY examples examples
COPY scripts scripts
RUN npm ci --ignore-scripts && npm run build -- --package
# Backups to S3 need the SDK. As a dependency it survives the pruning, in its locked version.
RUN npm pkg set 'dependencies.@aws-sdk/client-s3=*' \
  && npm pkg delete 'devDependencies.@aws-sdk/client-s3' 'peerDependencies.@aws-sdk/client-s3' \
  && npm prune --omit=dev --ignore-scripts

FROM node:26-bookworm-slim
WORKDIR /app
ENV NODE_ENV=production
COPY --from=build /app/package.json ./
COPY --from=build /app/node_modules node_modules
COPY --from=build /app/packages packages
COPY --from=build /app/sim sim
COPY --from=build /app/scenarios scenarios
# Data belongs on a volume. Without one, a restart would wipe the member, and its peers would
# refuse it.
RUN mkdir /data && chown node:node /data
USER node
VOLUME /data
EXPOSE 7400 7401 7402
# A small young generation and few arenas of malloc save memory (docs/operating/deployment.md, Memory).
ENV NODE_OPTIONS=--max-semi-space-size=4 MALLOC_ARENA_MAX=2
ENV SEEDRAFT_DATA=/data SEEDRAFT_LOG_FORMAT=json
HEALTHCHECK --interval=5s --timeout=2s --start-period=10s \
  CMD ["node", "-e", "fetch('http://127.0.0.1:7402/healthz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"]
# On SIGTERM the member transfers leadership and lets clients finish, within 10 s.
STOPSIGNAL SIGTERM
ENTRYPOINT ["node", "packages/seedraft/bin/seedraft.js"]
CMD ["serve"]
