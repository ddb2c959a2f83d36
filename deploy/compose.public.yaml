# Publishes the gateway on all interfaces, with TLS on both ports. Give it after compose.yaml. !override needs Compose 2.24.4.
services:
  gateway:
    ports: !override ["7200:7200", "9092:9092"]
    environment:
      Kafka__AdvertisedHost: ${GATEWAY_HOST:?the name at which clients reach this machine}
      Kafka__Certificate: ${GATEWAY_CERTIFICATE:?the certificate and key for GATEWAY_HOST, as PEM in base64}
      Tls__Certificate: ${GATEWAY_CERTIFICATE:?the certificate and key for GATEWAY_HOST, as PEM in base64}
