url: s3://data/airports
image: registry.example.com/hollowcast:1
bus: tls://nats.example.com?ca=/etc/nats/ca.pem
env:
  - { name: AWS_ENDPOINT_URL, value: "https://minio.example.com:9000" }
reader:
  secrets: [minio-reader, nats-reader, api-token]
  volumes:
    - name: nats-ca
      configMap: { name: nats-ca }
  volumeMounts:
    - { name: nats-ca, mountPath: /etc/nats, readOnly: true }
