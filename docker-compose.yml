# Hollowcast on one machine, with real data: docker compose up
#
#   http://localhost:8080    the datasets, served by the first of three readers
#   http://localhost:3000    the dashboard
#   http://localhost:9090    Prometheus and its alerts
#
# A new version comes every minute. One of two producers is active. Kill it, and the other takes over:
#
#   docker kill $(docker compose logs producer | grep -m 1 'active in epoch' | sed 's/ .*//; s/^/hollowcast-/')
#
# `docker compose --profile postgres up` adds the dataset `shop`, which follows a database:
#
#   docker compose exec postgres psql -U postgres shop -c "UPDATE product SET price = 5 WHERE id = 1"
#   curl --fail --retry 15 --retry-delay 3 --retry-all-errors localhost:8080/api/shop/Product/1
#
# Readers look for new datasets every 30 seconds, so the first answer may take that long.

name: hollowcast

x-hollowcast: &hollowcast
  # Without `image`: Compose fails when several services build an image of the same name.
  build: .
  # Here and not in the configuration files, so that it also counts for other commands:
  # docker compose exec producer hollowcast versions s3://reference/airports
  environment: &environment
    AWS_ENDPOINT_URL: http://s3:7070
    AWS_ACCESS_KEY_ID: hollowcast
    AWS_SECRET_ACCESS_KEY: only-for-this-machine
    HOLLOWCAST_BUS: nats://nats:4222
  depends_on:
    s3: { condition: service_healthy }
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

services:
  # The three containers share what they download, as processes of one host do.
  reader: &reader
    <<: *hollowcast
    command: [serve, --config, /etc/hollowcast/serve.toml]
    ports: ["127.0.0.1:8080:8080"]
    volumes:
      - ./deploy/serve.toml:/etc/hollowcast/serve.toml:ro
      - readers:/var/lib/hollowcast

  # Without ports, because Docker Desktop can fail to divide a range of them among replicas.
  more-readers:
    <<: *reader
    deploy: { replicas: 2 }
    ports: []

  # One container publishes, the other takes over if it ends.
  producer:
    <<: *hollowcast
    command: [produce, --config, /etc/hollowcast/producer.toml]
    deploy: { replicas: 2 }
    depends_on:
      s3: { condition: service_healthy }
      releases: { condition: service_healthy }
    volumes:
      - ./deploy/producer.toml:/etc/hollowcast/producer.toml:ro
      - releases:/data:ro

  # Stands for the system that the data comes from: writes another release of the airports every minute.
  releases:
    image: busybox:1.37
    command:
      - sh
      - -c
      - |
        while true; do
          for release in /airports/*.csv.zst; do
            cp $$release /data/new && mv /data/new /data/airports.csv.zst
            sleep 60
          done
        done
    healthcheck: { test: [CMD, test, -f, /data/airports.csv.zst], interval: 1s }
    init: true
    volumes:
      - ./cli/airports:/airports:ro
      - releases:/data

  postgres-producer:
    <<: *hollowcast
    profiles: [postgres]
    command: [produce, --config, /etc/hollowcast/postgres.toml]
    deploy: { replicas: 2 }
    environment:
      <<: *environment
      PGPASSWORD: only-for-this-machine
    depends_on:
      s3: { condition: service_healthy }
      postgres: { condition: service_healthy }
    volumes:
      - ./deploy/postgres.toml:/etc/hollowcast/postgres.toml:ro

  postgres:
    image: postgres:17-alpine
    profiles: [postgres]
    command: [-c, wal_level=logical, -c, max_slot_wal_keep_size=2GB]
    environment:
      POSTGRES_DB: shop
      POSTGRES_PASSWORD: only-for-this-machine
      PRODUCER_PASSWORD: only-for-this-machine
    # Over TCP, because the server that runs the script below has only a Unix socket.
    healthcheck: { test: [CMD, pg_isready, --host, 127.0.0.1], interval: 1s, retries: 60 }
    volumes:
      - ./deploy/postgres.sql:/docker-entrypoint-initdb.d/shop.sql:ro
      - postgres:/var/lib/postgresql/data

  s3:
    image: versity/versitygw:v1.12.0
    command: [--health, /health, posix, /data]
    environment:
      ROOT_ACCESS_KEY_ID: hollowcast
      ROOT_SECRET_ACCESS_KEY: only-for-this-machine
    healthcheck: { test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:7070/health"], interval: 1s }
    # Each folder in /data is a bucket.
    volumes: ["bucket:/data/reference"]

  nats:
    image: nats:2.15-alpine
    command: [--jetstream, --store_dir, /data]
    volumes: ["nats:/data"]

  prometheus:
    image: prom/prometheus:v3.5.0
    command: [--config.file=/hollowcast/deploy/prometheus.yml]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./deploy/prometheus.yml:/hollowcast/deploy/prometheus.yml:ro
      - ./helm/hollowcast/files:/hollowcast/helm/hollowcast/files:ro

  grafana:
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/dashboard.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./deploy/grafana/datasource.yml:/etc/grafana/provisioning/datasources/hollowcast.yml:ro
      - ./deploy/grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/hollowcast.yml:ro
      - ./helm/hollowcast/files/dashboard.json:/var/lib/grafana/dashboards/dashboard.json:ro

volumes:
  bucket:
  nats:
  postgres:
  readers:
  releases:
