url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
env:
  - { name: AWS_REGION, value: eu-central-1 }
  - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
reader:
  allowAnonymous: true
  canary: { replicas: 1 }
  image: registry.example.com/reader:1
  env:
    - { name: AWS_REGION, value: eu-west-1 }
    - { name: HOLLOWCAST_RING, value: main }
  podLabels: { team: reader }
  podAnnotations: { example.com/owner: reader }
  sidecars: [{ name: proxy, image: "registry.example.com/proxy:1" }]
  state:
    ephemeral:
      volumeClaimTemplate:
        spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 50Gi } } }
producer:
  enabled: true
  config:
    dataset: s3://acme-data/reference/airports
    source: { command: export-airports, type: Airport, key: [icao] }
  resources:
    requests: { cpu: 6500m }
  image: registry.example.com/producer:1
  env: [{ name: AWS_REGION, value: eu-west-1 }]
  podLabels: { team: producer }
  podAnnotations: { example.com/owner: producer }
  sidecars: [{ name: proxy, image: "registry.example.com/proxy:1" }]
  pod:
    containers:
      - { name: logs, image: "registry.example.com/logs:1", volumeMounts: [{ name: logs, mountPath: /logs }] }
      - { name: hollowcast, imagePullPolicy: Always }
    volumes: [{ name: logs, emptyDir: {} }]
controller:
  enabled: true
  config: { dataset: s3://acme-data/elsewhere/flags }
  image: registry.example.com/controller:1
  env: [{ name: AWS_REGION, value: eu-west-1 }]
  podLabels: { team: controller }
  podAnnotations: { example.com/owner: controller }
  sidecars: [{ name: proxy, image: "registry.example.com/proxy:1" }]
kv:
  enabled: true
  tls: { enabled: false }
  image: registry.example.com/kv:1
  env: [{ name: AWS_REGION, value: eu-west-1 }]
  podLabels: { team: kv }
  podAnnotations: { example.com/owner: kv }
  sidecars: [{ name: proxy, image: "registry.example.com/proxy:1" }]
  feed:
    config: { dataset: s3://acme-data/reference/prices }
    image: registry.example.com/feed:1
    env:
      - { name: AWS_REGION, value: eu-west-1 }
      - { name: RAYON_NUM_THREADS, value: "2" }
    podLabels: { team: feed }
    podAnnotations: { example.com/owner: feed }
    sidecars: [{ name: proxy, image: "registry.example.com/proxy:1" }]
monitoring: { enabled: true }
networkPolicy: { enabled: true }
