url: az://data/airports
image: acme.azurecr.io/hollowcast:1
env:
  - { name: AZURE_STORAGE_ACCOUNT_NAME, value: acmedata }
  - { name: HOLLOWCAST_FLEET, value: "az://reports" }
reader:
  allowAnonymous: true
  identity: 6f1c8f0e-3b1e-4f6a-9a53-0d8c3b5f6a11
