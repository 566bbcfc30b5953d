image: registry.example.com/hollowcast:1
reader: { enabled: false }
kv:
  enabled: true
  founders: 1
  replicas: 1
  rebalance: { every: 1h }
  tls: { enabled: false }
  feed: { enabled: false }
networkPolicy: { enabled: true }
