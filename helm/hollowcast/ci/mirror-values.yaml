url: s3://acme-west/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
trustConfigMap: hollowcast-trust
env:
  - { name: AWS_REGION, value: us-west-2 }
  # Rollouts read reports in the source. Readers need the right to write below airports/fleet/ there.
  - { name: HOLLOWCAST_FLEET, value: "s3://acme-east" }
mirror:
  enabled: true
  from: s3://acme-east/airports
  fromOptions: { region: us-east-1 }
  poll: 500ms
  identity: arn:aws:iam::123456789012:role/hollowcast-mirror
