url: s3://acme-data/shop
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  kind: StatefulSet
  replicas: 2
  config:
    part: { count: 4, types: [Product] }
    http: { hosts: [shop.internal] }
producer:
  enabled: true
  config:
    parts: 64
    source: { files: [s3://acme-lake/products], type: Product, key: [id] }
