url: s3://acme-data/shop
image: registry.example.com/hollowcast:1
reader:
  allowAnonymous: true
producer:
  enabled: true
  # Create it with: kubectl create configmap shop-descriptors-v1 --from-file shop.binpb
  # The producer reads the file only at startup. Give each new descriptor set a new name, so that the pods are replaced.
  volumes:
    - name: descriptors
      configMap: { name: shop-descriptors-v1 }
  volumeMounts:
    - { name: descriptors, mountPath: /descriptors, readOnly: true }
  config:
    kafka:
      url: kafka://broker.example.com:9092
      topics: [Product=shop.products]
      format: protobuf
      descriptor_set: /descriptors/shop.binpb
      messages: [Product=shop.v1.Product]
      key_messages: [Product=shop.v1.ProductKey]
      raw_field: proto
