url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
reader:
  canary: { replicas: 1 }
  tokensSecret: reader-tokens
  tlsSecret: reader-certificate
  config:
    http:
      hosts: [reference.internal]
      access_log: "-"
ingress:
  host: data.example.com
  tlsSecret: data-example-com
monitoring: { enabled: true }
networkPolicy: { enabled: true }
