url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  secrets: [api-token]
ingress:
  host: data.example.com
  className: traefik
  annotations: { cert-manager.io/cluster-issuer: letsencrypt }
  tlsSecret: data-example-com
