url: s3://acme-data/shop
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
producer:
  enabled: true
  # Has the key PGPASSWORD.
  secrets: [shop-database]
  config:
    snapshot_every: 256
    deltas: fields
    packed_snapshots: true
    postgres:
      url: postgres://hollowcast@database.example.com/shop?sslmode=verify-full
      publication: shop
      interval: 1s
      copy_every: 24h
      max_retained_wal: 10GiB
    source: { allow_missing: true, replace_version: 0 }
    retention: { max_age: 1d }
