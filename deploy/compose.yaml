# A node and a gateway on a machine of your own. What stands in ${...} comes from a file .env beside this one.
# The gateway has no TLS here, so only this machine reaches it. compose.public.yaml publishes it with TLS.
name: baton
services:
  node:
    image: baton-node
    build: { context: .., dockerfile: src/Node/Dockerfile }
    restart: unless-stopped
    # 3.5 times Node:DrainTimeoutMs for the hand-over and the checks of its journal, and then its last requests.
    stop_grace_period: 45s
    # The control plane calls it from outside this machine, so it must have a certificate.
    ports: ["7301:7301"]
    volumes: ["node:/home/app"]
    environment:
      Node__Id: ${NODE_ID:?the id of this node, another one on each machine}
      Node__Endpoint: https://${NODE_HOST:?the address at which the other programs reach this machine}:7301
      Tls__Certificate: ${NODE_CERTIFICATE:?the certificate and key of the node, as PEM in base64}
      Tls__Ca: ${TLS_CA:-}
      Tls__ServerName: ${TLS_SERVER_NAME:-}
      Node__Zone: ${NODE_ZONE:-}
      Cluster__Id: ${CLUSTER_ID:?the id of the cluster}
      Cluster__Secret: ${CLUSTER_SECRET:?}
      Cluster__ClientSecret: ${CLIENT_SECRET:?}
      Cluster__ReplicationSecret: ${REPLICATION_SECRET:?}
      Cluster__GatewaySecret: ${GATEWAY_SECRET:?}
      Cluster__AlternateSecret: ${ALTERNATE_CLUSTER_SECRET:-}
      Cluster__AlternateClientSecret: ${ALTERNATE_CLIENT_SECRET:-}
      Cluster__AlternateReplicationSecret: ${ALTERNATE_REPLICATION_SECRET:-}
      ControlPlane__Url: ${CONTROL_PLANE_URL:?the address of the function app}
      ControlPlane__Key: ${CONTROL_PLANE_KEY:?a function key}
      Storage__BlobServiceUri: ${BLOB_URL:?}
      Storage__TableServiceUri: ${TABLE_URL:?}
      ServiceBusConnection__fullyQualifiedNamespace: ${QUEUES_HOST:?}
      # Who it is in Azure: a service principal with the roles of the nodes.
      AZURE_TENANT_ID: ${AZURE_TENANT_ID:?}
      AZURE_CLIENT_ID: ${AZURE_CLIENT_ID:?}
      AZURE_CLIENT_SECRET: ${AZURE_CLIENT_SECRET:?}
  gateway:
    image: baton-gateway
    build: { context: .., dockerfile: src/Gateway/Dockerfile }
    restart: unless-stopped
    # Gateway:HoldMs, and the half minute in which it finishes what it has.
    stop_grace_period: 40s
    ports: ["127.0.0.1:7200:7200", "127.0.0.1:9092:9092"]
    environment:
      # The image listens on all of the container's addresses, so Kafka clients must log in.
      Kafka__Port: "9092"
      Kafka__AdvertisedHost: 127.0.0.1
      Cluster__ClientSecret: ${CLIENT_SECRET:?}
      Cluster__AlternateClientSecret: ${ALTERNATE_CLIENT_SECRET:-}
      Cluster__GatewaySecret: ${GATEWAY_SECRET:?}
      Tls__Ca: ${TLS_CA:-}
      Tls__ServerName: ${TLS_SERVER_NAME:-}
      ControlPlane__Url: ${CONTROL_PLANE_URL:?}
      ServiceBusConnection__fullyQualifiedNamespace: ${QUEUES_HOST:?}
      AZURE_TENANT_ID: ${AZURE_TENANT_ID:?}
      AZURE_CLIENT_ID: ${AZURE_CLIENT_ID:?}
      AZURE_CLIENT_SECRET: ${AZURE_CLIENT_SECRET:?}
volumes:
  node:
