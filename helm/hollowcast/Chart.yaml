apiVersion: v2
name: hollowcast
description: Reference data at memory speed. Readers serve datasets over HTTP, and a producer or a key-value store publishes one.
type: application
version: 0.4.0
appVersion: 0.4.0
# Pods sleep before they stop, without a shell.
kubeVersion: ">=1.30.0-0"
keywords: [dataset, distribution, in-memory]
