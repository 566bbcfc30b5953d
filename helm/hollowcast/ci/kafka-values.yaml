url: s3://acme-data/shop
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
producer:
  enabled: true
  # Has the keys KAFKA_REGISTRY_USER and KAFKA_REGISTRY_PASSWORD.
  secrets: [shop-registry]
  config:
    kafka:
      url: kafka://broker.example.com:9092
      topics: [Product=shop.public.product]
      format: avro
      key_format: auto
      envelope: debezium
      registry: http://schemas.example.com:8081
      invalid: hold
      allow_uncompacted: false
      interval: 1s
      copy_every: 24h
