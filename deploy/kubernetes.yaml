# Three members as a StatefulSet. First: kubectl create secret generic seedraft --from-file=secret --from-file=tokens
# The same settings serve every start. The first three pods begin the cluster; a pod that is added later (kubectl scale) joins it. A pod keeps its name and
# its volume, so it is the same member on any host. One whose volume was lost joins with an empty one, and takes the place of the member that is lost.
# Fewer pods: remove the last member first (seedraft member remove ID), then scale, then delete its volume claim.
apiVersion: v1
kind: Service
metadata: { name: seedraft-members, labels: { app: seedraft } }
spec:
  clusterIP: None
  # Members find each other before they are ready: they become ready by finding each other.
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
      # SIGTERM hands leadership over and lets clients finish within 10 s.
      terminationGracePeriodSeconds: 30
      # Otherwise the services named seedraft put SEEDRAFT_PORT and the like into the environment, which are no settings and would be refused.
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
          image: seedraft:0.3.0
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
            # Ready members answer there, so nobody does before the cluster has begun.
            - { name: SEEDRAFT_JOIN, value: "seedraft:7401" }
            - { name: SEEDRAFT_DATA, value: /data }
            - { name: SEEDRAFT_PEER_LISTEN, value: "0.0.0.0:7400" }
            - { name: SEEDRAFT_CLIENT_LISTEN, value: "0.0.0.0:7401" }
            - { name: SEEDRAFT_HTTP_LISTEN, value: "0.0.0.0:7402" }
            - { name: SEEDRAFT_SECRET_FILE, value: /etc/seedraft/secret }
            - { name: SEEDRAFT_TOKENS_FILE, value: /etc/seedraft/tokens }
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
