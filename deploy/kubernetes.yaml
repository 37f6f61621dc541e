# Three members as a StatefulSet. First:
#   kubectl create secret generic seedraft --from-file=secret --from-file=tokens
# The same settings serve every start. The first three pods bootstrap the cluster, and pods that
# are added later (kubectl scale) join it. A pod keeps its name and volume, so it is the same member
# on any host. A pod that has lost its volume joins as a new member and replaces the old one.
# If all volumes are lost, the pods create an empty cluster, unless SEEDRAFT_BACKUP is set below.
# To scale down, remove the last member (seedraft member remove ID), scale, then delete its claim.
apiVersion: v1
kind: Service
metadata: { name: seedraft-members, labels: { app: seedraft } }
spec:
  clusterIP: None
  # Members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: { app: seedraft }
  ports:
    - { name: peer, port: 7400 }
    - { name: client, port: 7401 }
    - { name: http, port: 7402 }
---
apiVersion: v1
kind: Service
metadata: { name: seedraft, labels: { app: seedraft } }
spec:
  selector: { app: seedraft }
  ports:
    - { name: client, port: 7401 }
    # The HTTP API of your own state machine; see SEEDRAFT_API below.
    # - { name: api, port: 8080 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: seedraft }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: seedraft } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: seedraft }
spec:
  serviceName: seedraft-members
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: seedraft } }
  template:
    metadata:
      labels: { app: seedraft }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "7402" }
    spec:
      # On SIGTERM the member transfers leadership and lets clients finish, within 10 s.
      terminationGracePeriodSeconds: 30
      # Otherwise the services named seedraft would set variables such as SEEDRAFT_PORT, which
      # the member would refuse as unknown settings.
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                {
                  topologyKey: kubernetes.io/hostname,
                  labelSelector: { matchLabels: { app: seedraft } },
                }
      containers:
        - name: member
          # For your own state machine, name an image built with machine.Dockerfile.
          image: seedraft:0.10.0
          command: [sh, -c]
          args:
            - >-
              exec node packages/seedraft/bin/seedraft.js serve
              --id "$(( ${HOSTNAME##*-} + 1 ))"
              --name "$HOSTNAME"
              --peer-advertise "$HOSTNAME.seedraft-members.$NAMESPACE.svc:7400"
              --client-advertise "$HOSTNAME.seedraft-members.$NAMESPACE.svc:7401"
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: SEEDRAFT_BOOTSTRAP, value: "true" }
            - { name: SEEDRAFT_CLUSTER, value: kubernetes }
            - name: SEEDRAFT_MEMBERS
              value: >-
                1=seedraft-0.seedraft-members.$(NAMESPACE).svc:7400/seedraft-0.seedraft-members.$(NAMESPACE).svc:7401,2=seedraft-1.seedraft-members.$(NAMESPACE).svc:7400/seedraft-1.seedraft-members.$(NAMESPACE).svc:7401,3=seedraft-2.seedraft-members.$(NAMESPACE).svc:7400/seedraft-2.seedraft-members.$(NAMESPACE).svc:7401
            # Only ready members answer there, so nothing does before the cluster is bootstrapped.
            - { name: SEEDRAFT_JOIN, value: "seedraft:7401" }
            # Scheduled backups, which need AWS credentials. Once
            # there is one, pods that have all lost their volumes wait for a restore
            # (docs/operating/disaster-recovery.md, After the loss of all disks).
            # - { name: SEEDRAFT_BACKUP, value: "s3://backups/seedraft/" }
            # - { name: SEEDRAFT_ARCHIVE, value: 7d }
            - { name: SEEDRAFT_DATA, value: /data }
            - { name: SEEDRAFT_PEER_LISTEN, value: "0.0.0.0:7400" }
            - { name: SEEDRAFT_CLIENT_LISTEN, value: "0.0.0.0:7401" }
            - { name: SEEDRAFT_HTTP_LISTEN, value: "0.0.0.0:7402" }
            - { name: SEEDRAFT_SECRET_FILE, value: /etc/seedraft/secret }
            - { name: SEEDRAFT_TOKENS_FILE, value: /etc/seedraft/tokens }
            # The HTTP API of your own state machine. Give the members a certificate, or end TLS at
            # your ingress and set SEEDRAFT_API_TLS_ONLY to "false". If the ingress passes its host
            # name on, name it in SEEDRAFT_API_ORIGIN, as https://NAME.
            # - { name: SEEDRAFT_API, value: "http=0.0.0.0:8080" }
            - { name: SEEDRAFT_API_TLS_ONLY, value: "true" }
            - { name: SEEDRAFT_LOG_FORMAT, value: json }
          ports:
            - { name: peer, containerPort: 7400 }
            - { name: client, containerPort: 7401 }
            - { name: http, containerPort: 7402 }
          # Loading the program may take long where the CPU is limited.
          startupProbe:
            { httpGet: { path: /healthz, port: http }, periodSeconds: 1, failureThreshold: 120 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 2 }
          livenessProbe:
            { httpGet: { path: /healthz, port: http }, periodSeconds: 10, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /etc/seedraft, readOnly: true }
      volumes:
        - name: secrets
          secret: { secretName: seedraft }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
