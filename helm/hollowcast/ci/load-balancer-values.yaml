url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  env:
    - { name: HOLLOWCAST_HTTP_TOKEN, valueFrom: { secretKeyRef: { name: api, key: token } } }
# The load balancer has the certificate.
ingress:
  host: data.example.com
  className: alb
  allowPlaintext: true
