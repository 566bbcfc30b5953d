url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
env:
  - { name: AWS_REGION, value: eu-central-1 }
reader:
  allowAnonymous: true
  identity: arn:aws:iam::123456789012:role/hollowcast-consumer
producer:
  enabled: true
  identity: arn:aws:iam::123456789012:role/hollowcast-producer
  config:
    source: { command: "curl -fsS https://example.com/airports.csv", type: Airport, key: [icao], every: 24h }
