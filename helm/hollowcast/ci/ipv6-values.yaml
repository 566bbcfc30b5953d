url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  config:
    http: { listen: "[::]:8080" }
  pod:
    imagePullSecrets: [{ name: registry }]
    nodeSelector: { kubernetes.io/arch: arm64 }
