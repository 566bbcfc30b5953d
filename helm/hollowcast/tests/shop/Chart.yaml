apiVersion: v2
name: shop
description: A chart of your own whose pods get the agent.
version: 1.0.0
dependencies:
  - { name: hollowcast, version: "*", repository: "file://../.." }
