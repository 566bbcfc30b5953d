# State directories with sizes of their own, packed rows, and readers that start although a dataset is damaged.
url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
  packed: true
  state:
    emptyDir: { sizeLimit: 1.5Gi }
  config:
    ready: { all_datasets: false }
producer:
  enabled: true
  config:
    dataset: s3://acme-data/reference/airports
    source: { files: [/data/airports.csv], type: Airport, key: [icao] }
    state: { budget: 300MiB, directory_mode: "2770", file_mode: "0444", group: 65532 }
