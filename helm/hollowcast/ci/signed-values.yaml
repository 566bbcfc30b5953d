url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
trustConfigMap: hollowcast-trust
producer:
  enabled: true
  signingKeySecret: importer-key
  config:
    source: { command: "curl -fsS https://data.example.com/airports.csv", type: Airport, key: [icao] }
controller:
  enabled: true
  signingKeySecret: controller-key
kv:
  enabled: true
  tls: { enabled: false }
  feed:
    signingKeySecret: feed-key
    config: { dataset: "s3://acme-data/shop" }
agent:
  manifests: |
    apiVersion: v1
    kind: Pod
    metadata: { name: shop }
    spec:
      containers: [{ name: shop, image: "registry.example.com/shop:1" }]
