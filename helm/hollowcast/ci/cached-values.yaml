url: https://cache.example.com/airports
image: registry.example.com/hollowcast:1
env:
  - { name: HOLLOWCAST_FLEET, value: "s3://acme-reports" }
reader:
  allowAnonymous: true
  config:
    refresh: { poll: 1s, poll_log: 2m, pace: 30s }
    store: { bearer_token_file: /etc/cache/token }
  volumes: [{ name: cache-token, secret: { secretName: cache-token } }]
  volumeMounts: [{ name: cache-token, mountPath: /etc/cache, readOnly: true }]
