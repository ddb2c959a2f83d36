// The gateways. azd deploys this with each image that it has built: azure.yaml.
import { opensKafkaPort } from 'kafka-port.bicep'
import { parseTags } from 'tags.bicep'

param location string
param customTags string = ''
param image string
param environmentName string
param identityName string
param registryEndpoint string
param keyVaultName string
param controlPlaneUrl string
param gatewayUrl string
param queuesHost string
param insightsConnectionString string
param tlsCa string
param tlsServerName string
param oidcIssuer string = ''
param oidcAudience string = ''
param oidcScopes string = ''
param oidcSuperusers string = ''
param schemaRegistryUrl string = ''
param schemaRegistryUser string = ''
param acceptSharedLogin string

@allowed(['true', 'false', ''])
@description('Whether there is a port for Kafka clients. Empty opens it only if kafkaHost is set.')
param kafka string = ''

@description('The name that Kafka clients connect to. Empty is the host of gatewayUrl.')
param kafkaHost string = ''

@description('The name that follows the primary of a pair. Its clients get a port of their own.')
param kafkaPairHost string = ''

@description('Whether the cluster is one of a pair: true, false or empty. Only with false does a detached cluster serve that name.')
param paired string = ''

@description('Brokers that all Kafka clients see, 1 to 64. Empty shows several only to the producers that need them.')
param kafkaBrokerIds string = ''

@description('Gateways that always run.')
param gateways string

@allowed(['0.5', '1', '2', '4'])
@description('vCPUs of each. The platform gives 2 GiB of memory with a vCPU.')
param cores string

var memory = { '0.5': '1Gi', '1': '2Gi', '2': '4Gi', '4': '8Gi' }
var takesKafka = opensKafkaPort(kafka, kafkaHost)
var advertisedHost = empty(kafkaHost) ? split(gatewayUrl, '/')[2] : kafkaHost
var kafkaPort = 9092
var hasPairName = takesKafka && !empty(kafkaPairHost)
var kafkaPairPort = 9093
var kafkaPorts = hasPairName ? [kafkaPort, kafkaPairPort] : [kafkaPort]

resource environment 'Microsoft.App/managedEnvironments@2025-01-01' existing = {
  name: environmentName
}

resource identity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' existing = {
  name: identityName
}

resource keyVault 'Microsoft.KeyVault/vaults@2026-02-01' existing = {
  name: keyVaultName

  resource client 'secrets' existing = { name: 'client-secret' }
  resource alternateClient 'secrets' existing = { name: 'alternate-client-secret' }
  resource ofGateways 'secrets' existing = { name: 'gateway-secret' }
}

resource gateway 'Microsoft.App/containerApps@2025-01-01' = {
  name: 'gateway'
  location: location
  tags: { ...parseTags(customTags), 'azd-service-name': 'gateway' }
  identity: {
    type: 'UserAssigned'
    userAssignedIdentities: { '${identity.id}': {} }
  }
  properties: {
    environmentId: environment.id
    workloadProfileName: 'Consumption'
    configuration: {
      activeRevisionsMode: 'Single'
      ingress: {
        external: true
        targetPort: 7200
        transport: 'http'
        allowInsecure: false
        // Bytes as they come: the gateway itself ends TLS there.
        ...(takesKafka ? { additionalPortMappings: map(kafkaPorts, port => { external: true, targetPort: port, exposedPort: port }) } : {})
      }
      registries: [{ server: registryEndpoint, identity: identity.id }]
      secrets: [
        // With their versions, so that each step of a rotation is complete when this deployment is.
        { name: 'client-secret', keyVaultUrl: keyVault::client.properties.secretUriWithVersion, identity: identity.id }
        { name: 'alternate-client-secret', keyVaultUrl: keyVault::alternateClient.properties.secretUriWithVersion, identity: identity.id }
        { name: 'gateway-secret', keyVaultUrl: keyVault::ofGateways.properties.secretUriWithVersion, identity: identity.id }
        ...(takesKafka
          ? [{ name: 'kafka-certificate', keyVaultUrl: '${keyVault.properties.vaultUri}secrets/kafka-certificate', identity: identity.id }]
          : [])
        ...(empty(schemaRegistryUser)
          ? []
          : [
              {
                name: 'schema-password'
                keyVaultUrl: '${keyVault.properties.vaultUri}secrets/schema-password'
                identity: identity.id
              }
            ])
      ]
    }
    template: {
      // Gateway:HoldMs, and the half minute in which it finishes what it has.
      terminationGracePeriodSeconds: 40
      containers: [
        {
          name: 'gateway'
          image: image
          resources: { cpu: json(cores), memory: memory[cores] }
          env: [
            { name: 'Cluster__ClientSecret', secretRef: 'client-secret' }
            { name: 'Cluster__AlternateClientSecret', secretRef: 'alternate-client-secret' }
            { name: 'Cluster__GatewaySecret', secretRef: 'gateway-secret' }
            { name: 'Cluster__AcceptClientSecret', value: acceptSharedLogin }
            { name: 'Oidc__Issuer', value: oidcIssuer }
            { name: 'Oidc__Audience', value: oidcAudience }
            { name: 'Oidc__Scopes', value: oidcScopes }
            { name: 'Oidc__Superusers', value: oidcSuperusers }
            { name: 'Tls__Ca', value: tlsCa }
            { name: 'Tls__ServerName', value: tlsServerName }
            { name: 'ControlPlane__Url', value: controlPlaneUrl }
            { name: 'ServiceBusConnection__fullyQualifiedNamespace', value: queuesHost }
            { name: 'ServiceBusConnection__clientId', value: identity.properties.clientId }
            { name: 'APPLICATIONINSIGHTS_CONNECTION_STRING', value: insightsConnectionString }
            { name: 'Gateway__SchemaRegistryUrl', value: schemaRegistryUrl }
            { name: 'Gateway__SchemaRegistryUser', value: schemaRegistryUser }
            ...(empty(schemaRegistryUser) ? [] : [{ name: 'Gateway__SchemaRegistryPassword', secretRef: 'schema-password' }])
            ...(takesKafka
              ? [
                  { name: 'Kafka__Port', value: string(kafkaPort) }
                  { name: 'Kafka__AdvertisedHost', value: advertisedHost }
                  { name: 'Kafka__BrokerIds', value: kafkaBrokerIds }
                  // Azure's load balancer silently drops a flow after four idle minutes, which is not configurable. TCP keepalives end at
                  // the ingress proxy, and never reach it. So after this time the gateway sends librdkafka clients an empty response,
                  // which keeps the flow open, and closes other clients' idle connections. It responds to a waiting request before then.
                  { name: 'Kafka__MaxIdleMs', value: '200000' }
                  // A variable and no file: when the secret changes, the platform starts the gateways again.
                  { name: 'Kafka__Certificate', secretRef: 'kafka-certificate' }
                ]
              : [])
            ...(hasPairName
              ? [{ name: 'Kafka__PairPort', value: string(kafkaPairPort) }, { name: 'Kafka__PairAdvertisedHost', value: kafkaPairHost }]
              : [])
            ...(empty(paired) ? [] : [{ name: 'Cluster__Paired', value: paired }])
          ]
          probes: [
            // It answers 200 once it has a route. One that loses the control plane later keeps its route, and serves on.
            { type: 'Readiness', httpGet: { path: '/health', port: 7200 }, periodSeconds: 5, failureThreshold: 3 }
            // Whether it runs, not whether it has a route: for that, nobody needs to start it again.
            { type: 'Liveness', tcpSocket: { port: 7200 }, periodSeconds: 10, failureThreshold: 3 }
          ]
        }
      ]
      scale: {
        minReplicas: int(gateways)
        maxReplicas: max(10, 2 * int(gateways))
        rules: [
          { name: 'requests', http: { metadata: { concurrentRequests: '200' } } }
          // Kafka requests do not count as HTTP requests. The target leaves headroom, since a new gateway gets only new connections.
          { name: 'cpu', custom: { type: 'cpu', metadata: { type: 'Utilization', value: '60' } } }
        ]
      }
    }
  }
}
