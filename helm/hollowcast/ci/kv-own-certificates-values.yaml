url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
kv:
  enabled: true
  founders: 5
  replicas: 5
  tlsSecret: node-certificate
  pod: { priorityClassName: storage }
  feed:
    tlsSecret: feed-certificate
    secrets: [store-keys]
    config: { dataset: s3://acme-data/reference/prices, namespaces: [prices] }
