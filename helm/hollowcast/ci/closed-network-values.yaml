url: s3://acme-data/airports
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
networkPolicy:
  enabled: true
  from:
    - podSelector: {}
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
  to:
    - ipBlock: { cidr: 10.20.0.0/16 }
    # The agent of EKS Pod Identity, which gives pods their credentials.
    - ipBlock: { cidr: 169.254.170.23/32 }
