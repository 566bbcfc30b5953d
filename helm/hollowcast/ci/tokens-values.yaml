url: s3://acme-data/reference/*
image: registry.example.com/hollowcast:1
reader:
  tokensSecret: reader-tokens
