# /etc/seedraft/member.yaml: settings of one member, as `seedraft serve --help` names them. Flags
# and SEEDRAFT_* variables override this file. The bootstrap settings apply only to the first start.
# A cluster is created only at an absolute path.
data: /var/lib/seedraft
bootstrap: true
cluster: blue
id: 1
members:
  - 1=10.0.0.1:7400/10.0.0.1:7401
  - 2=10.0.0.2:7400/10.0.0.2:7401
  - 3=10.0.0.3:7400/10.0.0.3:7401
# Lets an empty directory join the cluster and replace the member whose data was lost:
# join: [10.0.0.2:7401, 10.0.0.3:7401]
# Scheduled backups. Without them, members that have all lost their data create an empty cluster:
# backup: s3://backups/seedraft/
# archive: 7d
# Your state machine, in place of the key-value store:
# machine: /opt/seats/machine.ts
# Its HTTP API, which needs the certificate that is named below, and the web pages that may use it:
# api: http=10.0.0.1:8080
# api-origin: https://seats.example
peer-listen: 10.0.0.1:7400
client-listen: 10.0.0.1:7401
http-listen: 127.0.0.1:7402
secret-file: /etc/seedraft/secret
tokens-file: /etc/seedraft/tokens
# Refuses to open a port of `api` (such as redis=10.0.0.1:6379) without client-cert, client-key and
# client-ca. With these, the ports accept only TLS.
api-tls-only: true
