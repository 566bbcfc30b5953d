url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  kind: DaemonSet
  state:
    hostPath: { path: /var/lib/hollowcast, type: Directory }
  pod:
    priorityClassName: critical
    tolerations: [{ operator: Exists }]
