url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
bus: nats://nats.example.com
env:
  - { name: AWS_REGION, value: eu-central-1 }
reader: { enabled: false }
agent:
  datasets: [s3://acme-data/reference/airports, s3://acme-data/reference/prices]
  size: 10Gi
  packed: true
  secrets: [store-keys]
  image: registry.example.com/agent:1
  env: [{ name: AWS_REGION, value: eu-west-1 }]
  resources:
    limits: { memory: 4Gi }
  manifests: |
    apiVersion: v1
    kind: Service
    metadata: { name: entrance }
    spec: { selector: { app: shop }, ports: [{ port: 80 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: shop }
    spec:
      selector: { matchLabels: { app: shop } }
      template:
        metadata: { labels: { app: shop } }
        spec:
          securityContext: { runAsUser: 1000660000, fsGroup: 2000 }
          initContainers: [{ name: migrate, image: "registry.example.com/shop:1" }]
          containers:
            - name: shop
              image: registry.example.com/shop:1
              env: [{ name: HOLLOWCAST_RING, value: canary }]
              volumeMounts: [{ name: cache, mountPath: /cache }]
          volumes: [{ name: cache, emptyDir: {} }]
    ---
    apiVersion: batch/v1
    kind: CronJob
    metadata: { name: report }
    spec:
      schedule: "@daily"
      jobTemplate:
        spec:
          template:
            spec:
              restartPolicy: Never
              containers: [{ name: report, image: "registry.example.com/report:1" }]
    ---
    apiVersion: v1
    kind: Pod
    metadata: { name: debug }
    spec:
      securityContext: { runAsUser: 0 }
      containers: [{ name: debug, image: "registry.example.com/debug:1" }]
