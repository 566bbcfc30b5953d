url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  replicas: 12
  config:
    name: reference
    shutdown_timeout: 20s
    http: { max_request_bytes: 16777216 }
    ready: { max_unconfirmed: 15m }
    refresh: { retire_after: 10m }
    indexes:
      sorted: [airports/Airport/country+elevation]
      hash: [airports/Airport/iata]
      unique: [countries/Country/name]
      ignore_case: [airports/Airport/city]
      interval: [addresses/Range/first+last]
      prefix_ignore_case: [vendors/Vendor/Assignment]
  resources:
    requests: { memory: 12Gi, ephemeral-storage: 60G }
    limits: { memory: 16Gi }
producer:
  enabled: true
  config:
    dataset: s3://acme-data/reference/airports
    source: { files: [/data/airports.csv], type: Airport, key: [icao] }
mirror:
  enabled: true
  to: s3://acme-west/reference/*
