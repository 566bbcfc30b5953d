url: gs://acme-data/airports
image: europe-docker.pkg.dev/acme/images/hollowcast@sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
env:
  - { name: HOLLOWCAST_FLEET, value: "gs://acme-reports" }
reader:
  allowAnonymous: true
  identity: hollowcast-consumer@acme.iam.gserviceaccount.com
