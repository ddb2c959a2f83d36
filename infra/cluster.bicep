param location string
param tags object
param clusterId string
param subnetId string
param isPrivate bool
param endpointSubnetId string
param zoneGroupId string
param purgeProtection bool
param expiryDays int
param witnessId string
param deployerId string
param zoneRedundant bool
param lockStorage bool
param leaderPolicy string
param paired string
param promotionReady bool
param takesKafka bool
param oidc { issuer: string, audience: string, scopes: string, readers: string, operators: string }
param trust { ca: string, serverName: string }

@minValue(0)
@maxValue(365)
param softDeleteDays int

@secure()
param clusterSecret string

@secure()
param replicationSecret string

@secure()
param clientSecret string

@secure()
param gatewaySecret string

@secure()
param alternateClusterSecret string

@secure()
param alternateReplicationSecret string

@secure()
param alternateClientSecret string

@secure()
param alternateGatewaySecret string

@secure()
param kafkaCertificate string

@secure()
param schemaRegistryPassword string

@secure()
param tlsCaKey string

@secure()
param tlsNodeCertificate string

var unique = uniqueString(resourceGroup().id, clusterId)
var queues = [
  'urgent-failover'
  'routine-reconcile'
  'urgent-failover-deadletter'
  'routine-reconcile-deadletter'
]
var packageContainer = 'app-package'
var programs = ['nodes', 'gateways']

// All that a node may reach in the storage account, which also holds the function app's package, keys and task hub.
var nodeContainers = ['wal', 'snapshots']
var nodeTables = [
  { name: 'WalManifests', role: roles['Storage Table Data Contributor'] }
  // Empty without Wal:LowLatency. A node that runs without that may take over from one that ran with it.
  { name: 'WalJournals', role: roles['Storage Table Data Contributor'] }
  { name: 'Nodes', role: roles['Storage Table Data Contributor'] }
  { name: 'ClusterState', role: roles['Storage Table Data Reader'] }
  { name: 'ReplicateConfig', role: roles['Storage Table Data Reader'] }
  // For the status page.
  { name: 'Operations', role: roles['Storage Table Data Reader'] }
  // The metadata leader records changes of topics, users and ACLs without waking the function app.
  { name: 'Timeline', role: roles['Storage Table Data Contributor'] }
]

// Queues by their index above. Scaling by the length of a trigger's queue takes the owner's role.
var controlPlaneQueues = [
  { queue: 0, role: roles['Azure Service Bus Data Owner'] }
  { queue: 1, role: roles['Azure Service Bus Data Owner'] }
  { queue: 2, role: roles['Azure Service Bus Data Sender'] }
  { queue: 2, role: roles['Azure Service Bus Data Receiver'] }
  { queue: 3, role: roles['Azure Service Bus Data Sender'] }
  { queue: 3, role: roles['Azure Service Bus Data Receiver'] }
]

// Nodes and gateways report dead nodes. Nodes also report lagging replicas.
var senders = [{ program: 0, queue: 0 }, { program: 0, queue: 1 }, { program: 1, queue: 0 }]

var roles = loadJsonContent('roles.json')

// By default, Azure's trusted services get in although public access is disabled.
var closed = isPrivate ? { publicNetworkAccess: 'Disabled', networkAcls: { defaultAction: 'Deny', bypass: 'None' } } : {}

var softDelete = softDeleteDays > 0 ? { enabled: true, days: max(softDeleteDays, 1) } : { enabled: false }

resource identity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = {
  name: 'id-baton-${unique}'
  location: location
  tags: tags
}

resource programIdentities 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = [
  for program in programs: {
    name: 'id-baton-${program}-${unique}'
    location: location
    tags: tags
  }
]

resource storage 'Microsoft.Storage/storageAccounts@2023-05-01' = {
  name: 'baton${unique}'
  location: location
  tags: tags
  kind: 'StorageV2'
  sku: { name: 'Standard_ZRS' }
  properties: {
    allowBlobPublicAccess: false
    allowSharedKeyAccess: false
    // No account-wide encryption key for the tables: with one, a transaction costs up to 250 times as much.
    isHnsEnabled: false // The log seals append blobs, which a hierarchical namespace does not know.
    minimumTlsVersion: 'TLS1_2'
    supportsHttpsTrafficOnly: true
    ...closed
  }

  resource blobs 'blobServices' = {
    name: 'default'
    properties: { deleteRetentionPolicy: softDelete, containerDeleteRetentionPolicy: softDelete }

    resource package 'containers' = {
      name: packageContainer
    }

    resource ofNodes 'containers' = [for name in nodeContainers: { name: name }]
  }

  resource tables 'tableServices' = {
    name: 'default'

    resource ofNodes 'tables' = [for table in nodeTables: { name: table.name }]
  }
}

// Not on the resource group, which could then neither prune its deployment history nor repair a peering.
resource storageLock 'Microsoft.Authorization/locks@2020-05-01' = if (lockStorage) {
  name: 'baton-data'
  scope: storage
  properties: { level: 'CanNotDelete', notes: 'This account has all records of Baton cluster ${clusterId}.' }
}

resource serviceBus 'Microsoft.ServiceBus/namespaces@2024-01-01' = {
  name: 'sb-baton-${unique}'
  location: location
  tags: tags
  // Queues, scheduled messages and dead letters are all that is used. Basic has no base charge, and room for 100 connections.
  // Only Premium has private endpoints.
  sku: isPrivate ? { name: 'Premium', tier: 'Premium', capacity: 1 } : { name: 'Basic', tier: 'Basic' }
  properties: {
    disableLocalAuth: true
    minimumTlsVersion: '1.2'
    ...(isPrivate ? { publicNetworkAccess: 'Disabled', premiumMessagingPartitions: 1 } : {})
  }

  resource queue 'queues' = [
    for name in queues: {
      name: name
      properties: {
        lockDuration: 'PT30S'
        maxDeliveryCount: 10
        deadLetteringOnMessageExpiration: true
      }
    }
  ]
}

resource keyVault 'Microsoft.KeyVault/vaults@2026-02-01' = {
  name: 'kv-baton-${take(unique, 12)}'
  location: location
  tags: tags
  properties: {
    tenantId: subscription().tenantId
    sku: { family: 'A', name: 'standard' }
    enableRbacAuthorization: true
    enableSoftDelete: true
    // Azure refuses the value false.
    ...(purgeProtection ? { enablePurgeProtection: true } : {})
    // Templates still write secrets: they go through Resource Manager, which the vault's firewall does not cover.
    ...closed
  }
}

var endpointTargets = [
  // The logs and the cluster's state, and the function app's package, keys and task hub.
  { id: storage.id, groupId: 'blob' }
  { id: storage.id, groupId: 'table' }
  { id: storage.id, groupId: 'queue' }
  { id: keyVault.id, groupId: 'vault' }
  { id: serviceBus.id, groupId: 'namespace' }
  // Each cluster has its own endpoint for the witness, so it needs nothing of the other's region to reach it.
  ...(empty(witnessId) ? [] : [{ id: witnessId, groupId: 'blob' }])
]

// One at a time: a subnet and a storage account reject concurrent changes.
@batchSize(1)
module endpoints 'private-endpoint.bicep' = [
  for (target, i) in endpointTargets: if (isPrivate) {
    name: 'endpoint-${i}-${target.groupId}'
    params: {
      location: location
      tags: tags
      subnetId: endpointSubnetId
      zoneGroupId: zoneGroupId
      targetId: target.id
      groupId: target.groupId
    }
    dependsOn: [serviceBus::queue]
  }
]

// deploy/hooks reads and writes secrets. A principal that can deploy this template can assign itself any role anyway.
resource deployerRole 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(keyVault.id, deployerId, roles['Key Vault Secrets Officer'])
  scope: keyVault
  properties: {
    principalId: deployerId
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles['Key Vault Secrets Officer'])
  }
}

// azd creates the nodes' namespace right after provisioning, before any hook and without a retry, and a new role takes up to five
// minutes to reach Kubernetes. On the group, the role is assigned before hosts.bicep begins, and propagates while that runs.
// No lesser built-in role may create a namespace.
resource deployerKubernetesRole 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(resourceGroup().id, deployerId, roles['Azure Kubernetes Service RBAC Cluster Admin'])
  properties: {
    principalId: deployerId
    roleDefinitionId: subscriptionResourceId(
      'Microsoft.Authorization/roleDefinitions',
      roles['Azure Kubernetes Service RBAC Cluster Admin']
    )
  }
}

// The Functions host creates the nodes' key, and a hook stores it here before the nodes start.
module functionKey 'keys.bicep' = {
  name: 'function-key'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'function-key'
    readers: [programIdentities[0].name]
  }
}

module clusterSecretValue 'secret-pair.bicep' = {
  name: 'cluster-secret'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'cluster-secret'
    value: clusterSecret
    alternate: alternateClusterSecret
    readers: [identity.name, programIdentities[0].name]
  }
}

module replicationSecretValue 'secret-pair.bicep' = {
  name: 'replication-secret'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'replication-secret'
    value: replicationSecret
    alternate: alternateReplicationSecret
    readers: [identity.name, programIdentities[0].name]
  }
}

module clientSecretValue 'secret-pair.bicep' = {
  name: 'client-secret'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'client-secret'
    value: clientSecret
    alternate: alternateClientSecret
    readers: [programIdentities[0].name, programIdentities[1].name]
  }
}

module gatewaySecretValue 'secret-pair.bicep' = {
  name: 'gateway-secret'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'gateway-secret'
    value: gatewaySecret
    alternate: alternateGatewaySecret
    readers: [identity.name, programIdentities[0].name, programIdentities[1].name]
    alternateReaders: [identity.name, programIdentities[0].name]
  }
}

module kafkaCertificateValue 'secret.bicep' = if (!empty(kafkaCertificate)) {
  name: 'kafka-certificate'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'kafka-certificate'
    value: kafkaCertificate
    readers: [programIdentities[1].name]
  }
}

// Only provisioning tells the gateways' host name, so a hook issues their certificate afterwards.
module issuedKafkaCertificate 'keys.bicep' = if (takesKafka && empty(kafkaCertificate)) {
  name: 'issued-kafka-certificate'
  params: { keyVaultName: keyVault.name, expiryDays: expiryDays, name: 'kafka-certificate', readers: [programIdentities[1].name] }
}

module schemaRegistryPasswordValue 'secret.bicep' = if (!empty(schemaRegistryPassword)) {
  name: 'schema-password'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'schema-password'
    value: schemaRegistryPassword
    readers: [programIdentities[1].name]
  }
}

module nodeCertificate 'secret.bicep' = {
  name: 'node-certificate'
  params: {
    keyVaultName: keyVault.name
    expiryDays: expiryDays
    name: 'node-certificate'
    value: base64ToString(tlsNodeCertificate)
    readers: [programIdentities[0].name]
  }
}

// No program reads it. It is kept for the next machine that runs azd.
module caKey 'secret.bicep' = {
  name: 'tls-ca-key'
  params: { keyVaultName: keyVault.name, expiryDays: expiryDays, name: 'tls-ca-key', value: tlsCaKey, readers: [] }
}

resource logs 'Microsoft.OperationalInsights/workspaces@2023-09-01' = {
  name: 'log-baton-${unique}'
  location: location
  tags: tags
  properties: { sku: { name: 'PerGB2018' }, retentionInDays: 30 }
}

resource insights 'Microsoft.Insights/components@2020-02-02' = {
  name: 'appi-baton-${unique}'
  location: location
  tags: tags
  kind: 'web'
  properties: { Application_Type: 'web', WorkspaceResourceId: logs.id }
}

// The Functions host and Durable create their own containers, queues and tables, so these roles cover the account.
resource storageRoles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for role in [roles['Storage Blob Data Owner'], roles['Storage Queue Data Contributor'], roles['Storage Table Data Contributor']]: {
    name: guid(storage.id, identity.id, role)
    scope: storage
    properties: {
      principalId: identity.properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', role)
    }
  }
]

resource serviceBusRoles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for access in controlPlaneQueues: {
    name: guid(serviceBus::queue[access.queue].id, identity.id, access.role)
    scope: serviceBus::queue[access.queue]
    properties: {
      principalId: identity.properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', access.role)
    }
  }
]

resource nodeContainerRoles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for (name, i) in nodeContainers: {
    name: guid(storage::blobs::ofNodes[i].id, programIdentities[0].id, roles['Storage Blob Data Contributor'])
    scope: storage::blobs::ofNodes[i]
    properties: {
      principalId: programIdentities[0].properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles['Storage Blob Data Contributor'])
    }
  }
]

resource nodeTableRoles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for (table, i) in nodeTables: {
    name: guid(storage::tables::ofNodes[i].id, programIdentities[0].id, table.role)
    scope: storage::tables::ofNodes[i]
    properties: {
      principalId: programIdentities[0].properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', table.role)
    }
  }
]

resource senderRoles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for sender in senders: {
    name: guid(serviceBus::queue[sender.queue].id, programIdentities[sender.program].id, roles['Azure Service Bus Data Sender'])
    scope: serviceBus::queue[sender.queue]
    properties: {
      principalId: programIdentities[sender.program].properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles['Azure Service Bus Data Sender'])
    }
  }
]

resource plan 'Microsoft.Web/serverfarms@2024-04-01' = {
  name: 'plan-baton-${unique}'
  location: location
  tags: tags
  kind: 'functionapp'
  sku: { name: 'FC1', tier: 'FlexConsumption' }
  properties: { reserved: true, zoneRedundant: zoneRedundant }
}

resource controlPlane 'Microsoft.Web/sites@2024-04-01' = {
  name: 'func-baton-${unique}'
  location: location
  tags: union(tags, { 'azd-service-name': 'control-plane' })
  kind: 'functionapp,linux'
  identity: {
    type: 'UserAssigned'
    userAssignedIdentities: { '${identity.id}': {} }
  }
  properties: {
    serverFarmId: plan.id
    httpsOnly: true
    keyVaultReferenceIdentity: identity.id
    virtualNetworkSubnetId: subnetId // Nodes have no address outside of the network.
    // Flex Consumption sends all outbound traffic through that subnet, Key Vault references and the package included.
    ...(isPrivate ? { publicNetworkAccess: 'Disabled' } : {})
    functionAppConfig: {
      deployment: {
        storage: {
          type: 'blobContainer'
          value: '${storage.properties.primaryEndpoints.blob}${packageContainer}'
          authentication: { type: 'UserAssignedIdentity', userAssignedIdentityResourceId: identity.id }
        }
      }
      scaleAndConcurrency: {
        // One core. With 512 MB an instance has a quarter of a core, and a failover waits for it.
        instanceMemoryMB: 2048
        maximumInstanceCount: 40
        // Requests wait for the storage and for nodes, not for the processor. By default an instance of this size takes 16 of them,
        // and many nodes that join at once would start many instances.
        triggers: { http: { perInstanceConcurrency: 32 } }
        alwaysReady: [
          // Writes wait for a failover. The second instance covers the loss of the first, but not a deployment, which restarts both.
          { name: 'function:UrgentFailover', instanceCount: 2 }
          // A promotion is an HTTP request and then an orchestration. A zone-redundant plan accepts no fewer than two instances.
          ...map(promotionReady ? ['http', 'durable'] : [], name => { name: name, instanceCount: zoneRedundant ? 2 : 1 })
        ]
      }
      runtime: { name: 'dotnet-isolated', version: '11.0' }
    }
  }

  resource settings 'config' = {
    name: 'appsettings'
    properties: {
      AzureWebJobsStorage__accountName: storage.name
      AzureWebJobsStorage__credential: 'managedidentity'
      AzureWebJobsStorage__clientId: identity.properties.clientId
      ServiceBusConnection__fullyQualifiedNamespace: '${serviceBus.name}.servicebus.windows.net'
      ServiceBusConnection__credential: 'managedidentity'
      ServiceBusConnection__clientId: identity.properties.clientId
      APPLICATIONINSIGHTS_CONNECTION_STRING: insights.properties.ConnectionString
      Storage__BlobServiceUri: storage.properties.primaryEndpoints.blob
      Storage__TableServiceUri: storage.properties.primaryEndpoints.table
      Storage__ClientId: identity.properties.clientId
      Placement__LeaderPolicy: leaderPolicy
      Tls__Ca: trust.ca
      Tls__ServerName: trust.serverName
      Oidc__Issuer: oidc.issuer
      Oidc__Audience: oidc.audience
      Oidc__Scopes: oidc.scopes
      Oidc__Readers: oidc.readers
      Oidc__Operators: oidc.operators
      Cluster__Id: clusterId
      Cluster__Paired: paired
      Cluster__Secret: clusterSecretValue.outputs.reference
      Cluster__AlternateSecret: clusterSecretValue.outputs.alternateReference
      Cluster__ReplicationSecret: replicationSecretValue.outputs.reference
      Cluster__AlternateReplicationSecret: replicationSecretValue.outputs.alternateReference
      Cluster__GatewaySecret: gatewaySecretValue.outputs.reference
      Cluster__AlternateGatewaySecret: gatewaySecretValue.outputs.alternateReference
    }
  }

  dependsOn: [
    storageRoles
    serviceBusRoles
    storage::blobs::package
    // The platform caches a Key Vault reference that it failed to resolve.
    endpoints
  ]
}

// It also serves the app's scm host, to which azd uploads the package.
module controlPlaneEndpoint 'private-endpoint.bicep' = if (isPrivate) {
  name: 'endpoint-sites'
  params: {
    location: location
    tags: tags
    subnetId: endpointSubnetId
    zoneGroupId: zoneGroupId
    targetId: controlPlane.id
    groupId: 'sites'
  }
  dependsOn: [controlPlane::settings]
}

func assignmentId(scope string, identityId string, role string) string =>
  extensionResourceId(scope, 'Microsoft.Authorization/roleAssignments', guid(scope, identityId, role))

var functionKeyId = '${keyVault.id}/secrets/function-key'
var secretsUserId = subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles['Key Vault Secrets User'])

// What earlier templates assigned, and is no longer needed. The hooks' NodeRollout deletes it.
output obsoleteRoles string[] = [
  assignmentId(storage.id, programIdentities[0].id, roles['Storage Blob Data Contributor'])
  assignmentId(storage.id, programIdentities[0].id, roles['Storage Table Data Contributor'])
  assignmentId(serviceBus.id, programIdentities[0].id, roles['Azure Service Bus Data Sender'])
  assignmentId(serviceBus.id, programIdentities[1].id, roles['Azure Service Bus Data Sender'])
  assignmentId(serviceBus.id, identity.id, roles['Azure Service Bus Data Owner'])
  assignmentId(functionKeyId, programIdentities[1].id, secretsUserId)
]

output blobUrl string = storage.properties.primaryEndpoints.blob
output controlPlaneId string = controlPlane.id
output controlPlanePrincipalId string = identity.properties.principalId
output controlPlaneUrl string = 'https://${controlPlane.properties.defaultHostName}'
output gatewayIdentityName string = programIdentities[1].name
output insightsConnectionString string = insights.properties.ConnectionString
output insightsId string = insights.id
output keyVaultName string = keyVault.name
output keyVaultUrl string = keyVault.properties.vaultUri
output logsName string = logs.name
output nodeClientId string = programIdentities[0].properties.clientId
output nodeIdentityName string = programIdentities[0].name
output queuesHost string = '${serviceBus.name}.servicebus.windows.net'
output queuesId string = serviceBus.id
output storageId string = storage.id
output tableUrl string = storage.properties.primaryEndpoints.table
