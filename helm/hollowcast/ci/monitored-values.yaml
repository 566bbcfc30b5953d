url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  config:
    http: { operations_listen: "0.0.0.0:9090" }
monitoring:
  enabled: true
  labels: { release: kube-prometheus-stack }
  alerts: { HollowcastNoStandby: false, HollowcastReadersHeld: false }
  runbooks: https://git.example.com/hollowcast/docs/runbooks.md
