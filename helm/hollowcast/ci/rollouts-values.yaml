url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  canary: { replicas: 2 }
controller:
  enabled: true
  identity: arn:aws:iam::123456789012:role/hollowcast-producer
  secrets: [check-tokens]
  config:
    rollout:
      plan: canary:10m,10%:20m,100%
      checks: [reports, errors, orders]
      prometheus:
        - name: errors
          url: http://prometheus-operated.monitoring:9090
          query: |
            sum(rate(errors_total{ring="$ring"}[1m]) > 0)
              or vector(0)
          max: 1
          headers: { X-Scope-OrgID: acme-tenant }
      webhook:
        - { name: orders, url: "https://orders.example.com/verdict" }
