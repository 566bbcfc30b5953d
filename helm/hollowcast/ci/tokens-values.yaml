url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:0.1.0
reader:
  tokensSecret: reader-tokens
