url: s3://acme-data/prices
image: registry.example.com/hollowcast:1
nameOverride: prices
fullnameOverride: prices
reader:
  allowAnonymous: true
  autoscaling: { enabled: true, minReplicas: 2, maxReplicas: 20, targetCPUUtilizationPercentage: 60 }
  resources:
    requests: { cpu: "1" }
