url: s3://acme-data/shop
image: registry.example.com/hollowcast:1
reader:
  secrets: [api-token]
kv:
  enabled: true
  replicas: 4
  rebalance: { every: 10m, by: bytes, splitAbove: 2000000000 }
  storage: { size: 50Gi, className: fast }
  tls:
    issuer: { name: kv-authority }
  access:
    peers: [proxy.example.com]
    clients:
      - { name: shop, read: [prices], write: [default] }
      - { name: "spiffe://example.com/operator", administer: ["*"] }
  config:
    cache_bytes: 1073741824
    shards: { "1": [1, 2, 3], "2": [2, 3, 1] }
  feed:
    identity: arn:aws:iam::123456789012:role/hollowcast-producer
    config: { interval: 200ms, packed_snapshots: false, retention: { max_age: 2d } }
monitoring: { enabled: true }
networkPolicy:
  enabled: true
  from: [{ podSelector: { matchLabels: { app: shop } } }]
  to: [{ ipBlock: { cidr: 10.20.0.0/16 } }]
