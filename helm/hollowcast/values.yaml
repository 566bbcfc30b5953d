# Two values are required: the dataset and the image. Everything else has a default that suits most clusters.

# The dataset in the object store, such as s3://acme-data/airports. With /* at the end, readers serve all datasets below it, also those that appear later.
# Readers and the agent also take the https:// URL of a mirror; see docs/large-fleets.md.
url: ""

# The image that you built with the Dockerfile of the repository, such as registry.example.com/hollowcast:TAG
image: ""

# Announces new versions within milliseconds: nats://nats.example.com or kafka://kafka.example.com:9092. Without it, consumers look for them every 10 seconds.
# Keep passwords out of it: put NATS_PASSWORD or KAFKA_PASSWORD, or else the whole URL as HOLLOWCAST_BUS, into the `secrets` of each role.
bus: ""

# Names begin with RELEASE-hollowcast. nameOverride replaces "hollowcast", and fullnameOverride all of it.
# Either also separates the selectors, so that this chart can be a subchart twice. Set them before you install.
nameOverride: ""
fullnameOverride: ""

# For signed datasets: an existing ConfigMap with the key trust.toml, for all pods and the sidecar. Changes need no restart. See docs/security.md.
trustConfigMap: ""

# Environment variables of all pods, as in a pod. The store reads AWS_REGION, AWS_ENDPOINT_URL, AZURE_STORAGE_ACCOUNT_NAME and others: see docs/clouds.
env: []
#  - { name: AWS_REGION, value: eu-central-1 }

# Readers are instances of `hollowcast serve`. They keep the datasets in memory and answer over HTTP, for programs and for people.
reader:
  enabled: true

  # Deployment: as many readers as you choose. DaemonSet: one on each node, which answers the pods of its node.
  # StatefulSet: each reader holds one partition, as `config.part` says, and `replicas` is the number of readers for each partition.
  kind: Deployment
  # null leaves the number in a Deployment to an autoscaler of your own, such as KEDA.
  replicas: 3
  # A HorizontalPodAutoscaler for a Deployment, in place of `replicas`. The target is a percentage of the CPU request.
  autoscaling:
    enabled: false
    minReplicas: 3
    maxReplicas: 10
    targetCPUUtilizationPercentage: 80
  # Further readers in the ring `canary` of rollouts. They have the same values, Service and account, so they get their share of the requests.
  canary:
    replicas: 0

  # The account in the cloud that may read the store, recognised by its form. The chart creates a service account for it.
  #   Amazon  arn:aws:iam::123456789012:role/hollowcast-consumer
  #   Google  hollowcast-consumer@acme.iam.gserviceaccount.com
  #   Azure   the client ID of a managed identity, such as 6f1c8f0e-3b1e-4f6a-9a53-0d8c3b5f6a11
  identity: ""
  # Or a service account that exists, for example one with EKS Pod Identity.
  serviceAccount: ""

  # Readers need a token, from `secrets` or `tokensSecret`. With true, they also start without one, and everybody who reaches them can read all records.
  allowAnonymous: false
  # Existing Secrets whose keys become environment variables, such as AWS_ACCESS_KEY_ID or NATS_PASSWORD.
  # HOLLOWCAST_HTTP_TOKEN is a token that all requests then need.
  secrets: []
  # An existing Secret with the key tokens.toml: named tokens with permissions for each dataset, as in docs/http.md. Changes need no restart.
  tokensSecret: ""
  # An existing Secret with tls.crt and tls.key, for example from cert-manager. The Service then has port 443.
  # With either Secret, probes and metrics use port 9090 of the pods.
  tlsSecret: ""

  # More settings of `hollowcast serve`, with the keys of service/serve.toml.
  config: {}
  #  ready: { max_unconfirmed: 5m }
  #  refresh: { poll: 1s, poll_log: 1m, pace: 30s }
  #  part: { count: 16, types: [Airport] }
  #  indexes: { sorted: [airports/Airport/country+elevation], interval: [countries/Range/first+last] }
  #  http:
  #    hosts: [data.example.com]         # the chart adds the names of the Service and of the ingress
  #    operations_listen: 0.0.0.0:9090   # probes and scraping follow

  # Rows are packed if the dataset has packed snapshots, as a new one does; see docs/packed.md. config.state.packed: false prevents that.
  # With true, readers also pack the rows of other datasets. That needs a volume on a disk, and 64 MiB of further memory.
  packed: false

  # Memory: 1.25 times the datasets, plus 256 MiB; see docs/sizing.md. Too little makes lookups slow, because the system drops mapped data and reads it again.
  # Disk: five times the datasets, plus 256 MiB.
  # No CPU limit: a reader is idle between refreshes, and a refresh should be short.
  resources:
    requests: { cpu: 100m, memory: 512Mi, ephemeral-storage: 2Gi }
    limits: { memory: 2Gi }

  # The volume for downloaded data: any volume source but a network file system, by default an emptyDir. That survives restarts of the container, but not of the pod.
  # Old data stays up to half of its size: that of `sizeLimit` or of the volume, or else the request of ephemeral-storage. config.state.budget changes that.
  # A version that does not fit into the `sizeLimit` of an emptyDir is refused. config.state.limit sets a limit for any volume.
  state: {}

  volumes: []
  volumeMounts: []

  # The following values exist for each role.
  # Another image than the one above, such as one with the tools that a producer's command needs.
  image: ""
  # Further environment variables. They replace those of the same name above, and those that the chart sets.
  env: []
  podLabels: {}
  podAnnotations: {}
  # Further containers, as in a pod.
  sidecars: []
  # Any other field of the pod: nodeSelector, tolerations, priorityClassName, imagePullSecrets, …
  # `containers` and `volumes` add to those of the chart. A container called hollowcast changes fields of the chart's container.
  pod: {}

# The agent as a sidecar of your own pods, for programs in Go and Java. It uses the service account of your pod.
agent:
  # Your manifests, which the chart renders with the sidecar: --set-file agent.manifests=shop.yaml. Other charts include hollowcast.withAgent instead.
  manifests: ""
  # The datasets that your programs may open. The default is `url`.
  datasets: []
  # With true, the agent also packs the rows of datasets without packed snapshots; see docs/packed.md.
  packed: false
  # The size of the volume: five times the datasets, plus 256 MiB. Old data stays up to half of it, and a version that does not fit is refused.
  size: 2Gi
  # Memory: twice the datasets, plus 256 MiB, because files count for the container that writes them.
  resources:
    requests: { cpu: 50m, memory: 512Mi }
    limits: { memory: 2Gi }
  secrets: []
  image: ""
  env: []

# Publishes a dataset whenever its source changes. A second producer stands by and takes over within 15 seconds.
# For several datasets, install the chart once for each, with reader.enabled=false.
producer:
  enabled: false
  replicas: 2

  # As above, but the account must also be allowed to write.
  identity: ""
  serviceAccount: ""
  secrets: []
  # For signed datasets: an existing Secret with the key signing.pem. Changes need no restart.
  signingKeySecret: ""

  # Settings of the producer service, with the keys of service/produce.toml. It needs `source` (files from a volume below, or a command), `postgres` or `kafka`.
  config: {}
  #  source:
  #    files: ["/data/airports.csv"]
  #    type: Airport
  #    key: [icao]
  #  parts: 64
  #  packed_snapshots: false   # a new dataset is packed otherwise
  #  rollout: { plan: "canary:10m,10%:20m,100%" }

  # Memory: the dataset, mapped, the changes of a version, and some for each thread.
  # There are as many threads as the limit has CPUs. Without a limit, as many as the request has, but at least 4. RAYON_NUM_THREADS in `env` changes that.
  resources:
    requests: { cpu: 100m, memory: 512Mi, ephemeral-storage: 2Gi }
    limits: { memory: 2Gi }

  state: {}
  volumes: []
  #  - name: data
  #    persistentVolumeClaim: { claimName: airports }
  volumeMounts: []
  #  - { name: data, mountPath: /data, readOnly: true }
  image: ""
  env: []
  podLabels: {}
  podAnnotations: {}
  sidecars: []
  pod: {}

# Advances the rollouts of a dataset that a pipeline, a feed or your own program publishes. The producer above does that itself.
controller:
  enabled: false
  replicas: 2

  # The account must be allowed to write. HOLLOWCAST_CHECK_<NAME>_TOKEN in a Secret is the token of a rollout gate.
  identity: ""
  serviceAccount: ""
  secrets: []
  signingKeySecret: ""

  # The policy and its rollout gates, with the keys of service/rollout.toml.
  config: {}
  #  rollout: { plan: "canary:10m,10%:20m,100%" }

  resources:
    requests: { cpu: 10m, memory: 64Mi }
    limits: { memory: 256Mi }

  volumes: []
  volumeMounts: []
  image: ""
  env: []
  podLabels: {}
  podAnnotations: {}
  sidecars: []
  pod: {}

# Copies a dataset to another store, for a CDN or a second region. See docs/mirrors.md.
mirror:
  enabled: false
  replicas: 1

  # The source and the mirror, which end with the same name, or both with /*. Each defaults to `url`, so set at least one.
  from: ""
  to: ""
  # Options of one of the two stores, such as { region: us-east-1 }.
  fromOptions: {}
  toOptions: {}
  # Time between polls of the source. Default: 1s.
  poll: ""

  # The account must be allowed to read the source and to write the mirror. It needs no signing key.
  identity: ""
  serviceAccount: ""
  secrets: []

  # Memory does not depend on the size of the dataset.
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

  volumes: []
  volumeMounts: []
  image: ""
  env: []
  podLabels: {}
  podAnnotations: {}
  sidecars: []
  pod: {}

# The key-value store: a cluster that takes writes, and a feed that publishes them as the dataset at `url`.
kv:
  enabled: false
  # The number of nodes. New ones join by themselves, and `hollowcast-kv rebalance --apply` gives them data. Drain the last ones before you lower it.
  replicas: 3
  # The nodes of the first start, which found as many shards, each with up to three replicas. Never change it afterwards.
  founders: 3

  # Runs `hollowcast-kv rebalance --apply` in a pod of its own, with the certificate of the nodes. Only `every` is required.
  rebalance: {}
  #  every: 10m
  #  by: bytes
  #  splitAbove: 2000000000

  # The volume of each node. Each write waits for a sync, so choose a fast class.
  storage: { size: 10Gi, className: "" }

  tls:
    # Without TLS, each pod that reaches the nodes can read, write and administer.
    enabled: true
    # An issuer of cert-manager with a private authority, such as { name: kv-authority, kind: Issuer }.
    issuer: {}
  # Or an existing Secret with ca.crt, tls.crt and tls.key. docs/reference/helm.md lists the DNS names that it needs.
  tlsSecret: ""

  # The permissions of certificates, as in docs/kv-security.md. The chart adds those of the nodes and the feed.
  # With any of them, the readers need tokens.
  access:
    peers: []
    clients: []
    #  - { name: shop, read: [prices], write: [carts] }

  # More settings of the nodes, with the keys of kv/cli/node.toml.
  config: {}
  #  cache_bytes: 1073741824

  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 2Gi }
  image: ""
  env: []
  podLabels: {}
  podAnnotations: {}
  sidecars: []
  pod: {}

  # A second feed stands by. The values are like those of the producer.
  feed:
    enabled: true
    replicas: 2
    identity: ""
    serviceAccount: ""
    secrets: []
    signingKeySecret: ""
    tlsSecret: ""
    # The keys of kv/datasets/feed.toml.
    config: {}
    #  interval: 200ms
    #  packed_snapshots: false
    resources:
      requests: { cpu: 100m, memory: 512Mi, ephemeral-storage: 2Gi }
      limits: { memory: 2Gi }
    state: {}
    volumes: []
    volumeMounts: []
    image: ""
    env: []
    podLabels: {}
    podAnnotations: {}
    sidecars: []
    pod: {}

# Opens the readers' pages and API to the outside, if there is a host. With reader.allowAnonymous, everybody there can read the data.
# With reader.tlsSecret, tell the ingress controller that the readers speak HTTPS, unless it follows the appProtocol of the Service.
ingress:
  host: ""
  className: ""
  annotations: {}
  # The Secret with the certificate of the host.
  tlsSecret: ""
  # With true, the ingress needs no tlsSecret, for example because a load balancer has the certificate.
  allowPlaintext: false

# `helm test` looks a record up through the readers' Service.
test:
  # Existing Secrets with a token as HOLLOWCAST_HTTP_TOKEN. The default is reader.secrets; with reader.tokensSecret, name one here.
  secrets: []

# Metrics, alerts and a dashboard. Needs the Prometheus operator, for example from kube-prometheus-stack.
monitoring:
  enabled: false
  # Labels by which your Prometheus finds its objects, such as release: kube-prometheus-stack.
  labels: {}
  # Turns alerts off by name. files/alerts.yml has them all, docs/runbooks.md explains them.
  alerts: {}
  #  HollowcastNoStandby: false
  # The address at which your team reads docs/runbooks.md. Each alert then links to its section.
  runbooks: ""

# Allows only connections that are needed. Peers are written as in a NetworkPolicy.
networkPolicy:
  enabled: false
  # The peers that may reach the pods: your services, Prometheus, and the ingress controller. Empty: the whole cluster.
  from: []
  # The peers that the pods may reach: the store, the bus, the source of the records, and the endpoints of rollout gates. Empty: everything.
  # Also name the service that gives pods their credentials:
  #   Amazon  169.254.170.23/32 with Pod Identity, or else STS, best through an endpoint in the VPC
  #   Google  the metadata server: 169.254.169.254/32 with Dataplane V2, or else 169.254.169.252/32
  #   Azure   the addresses of login.microsoftonline.com
  to: []
