// One Baton cluster, whole: control plane, storage, nodes and gateways. azd builds the images and starts them: azure.yaml.
targetScope = 'subscription'

import { opensKafkaPort } from 'kafka-port.bicep'
import { parseTags } from 'tags.bicep'

@minLength(1)
@maxLength(40)
@description('Name of the azd environment; the resource group is named after it.')
param environmentName string

@description('Region of everything. The other cluster of a disaster-recovery pair belongs in another one.')
param location string

@description('Object id of the user or service principal that runs azd. It gets roles for the vault and for Kubernetes.')
param deployerId string

@minLength(1)
@maxLength(63)
@description('Id of the cluster, as it stands in the replicate configuration.')
param clusterId string

@allowed(['standard', 'trial'])
@description('Chooses the defaults of nodes and gateways: sizes.json.')
param size string

@description('How many nodes, each on a machine of its own.')
param nodes string = ''

@description('Journal writes a second, which the leading nodes share: 3 to 1000, or 0 for no limit. Azure bills every write.')
param writesPerSecond string

@description('The least time between two writes of a node\'s journal, in milliseconds: 0 to 1000. Empty derives it from writesPerSecond.')
param paceMs string = ''

@description('The configs that new topics get, such as max.message.bytes=5000000;message.timestamp.type=LogAppendTime.')
param defaultTopicConfigs string = ''

@allowed(['PreferCoordinator', 'Spread'])
@description('Whether one node leads all partitions, which is faster, or all nodes lead some, which carries more.')
param leaderPolicy string

@allowed(['true', 'false'])
@description('Whether lightly loaded nodes write their journals to a table: faster acknowledgements, and cheaper calls.')
param lowLatency string

@description('Brokers that all Kafka clients see, 1 to 64. Empty shows several only to the producers that need them.')
param kafkaBrokerIds string = ''

@description('Client id of the app registration whose Entra ID tokens are accepted. Empty accepts none.')
param oidcAudience string = ''

@description('Scopes of which a token of a person needs one, separated by commas. Empty accepts any.')
param oidcScopes string = ''

@description('App roles and object ids that have every right, such as role:Baton.Admin.')
param oidcSuperusers string = ''

@description('App roles and object ids that may read at the control plane. Empty is role:Baton.ControlPlane.Read.')
param oidcReaders string = ''

@description('App roles and object ids that may also operate there. Empty is role:Baton.ControlPlane.Operate.')
param oidcOperators string = ''

@allowed(['true', 'false'])
@description('False turns the shared client secret off.')
param acceptSharedLogin string

@description('Size of these machines. Choose one with a local disk of 64 GiB or more, for the replicas.')
param machineSize string

@description('Name of their pool. AKS cannot resize a pool, so another size needs another pool: docs/operate/maintenance.md.')
param nodePool string

@allowed(['auto', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'])
@description('When AKS upgrades the machines. With auto it is Thursday, and Tuesday for the second cluster of a pair.')
param maintenanceDay string

// Only for the outputs: gateway.bicep and the hooks' ControlPlaneStart use these three.
param gateways string = ''
param gatewayCores string
param functionKeyName string

@allowed(['true', 'false'])
@description('Whether nodes send Azure Monitor a series for each channel. docs/operate/cost.md has the price.')
param channelMetrics string

@allowed(['true', 'false'])
@description('Whether the control plane keeps ready instances in two zones. docs/reference/deployment.md has the price.')
param zoneRedundant string

@description('Days for which deleted blobs and containers can be undeleted: 1 to 365, or 0 for none. It delays every erasure as long.')
param softDeleteDays string

@allowed(['true', 'false'])
@description('Whether the storage account gets a cannot-delete lock. False does not remove one: docs/reference/deployment.md.')
param lockStorage string

@allowed(['true', 'false', 'auto'])
@description('Whether the functions of a promotion are always ready. With auto they are in the second cluster of a pair.')
param promotionReady string

@description('Number of the network, which is 10.NUMBER.0.0/16: another one for each cluster of a pair.')
param networkNumber string

@allowed(['true', 'false'])
@description('Whether the cluster is reachable only from its network. Fixed at the first provisioning: docs/operate/networks.md.')
param privateNetwork string

// azd asks for a value where there is neither one nor a default here, and takes an empty text for none.
@description('Second cluster of a pair: BATON_NETWORK_ID of the first one. Else empty.')
param peerNetworkId string = ''

@description('The network that the last provisioning peered with: the output BATON_PEERED_NETWORK_ID.')
param peeredNetworkId string = ''

@description('The output BATON_NETWORK_ID of the last provisioning. The first release had no network.')
param provisionedNetworkId string = ''

@description('The output BATON_CONTROL_PLANE_URL of the last provisioning. Empty for a new cluster.')
param provisionedControlPlaneUrl string = ''

@description('For a private cluster: BATON_WITNESS_ID of the witness, which gets an endpoint in this network.')
param witnessId string = ''

@description('The witness that the last provisioning connected to: the output BATON_CONNECTED_WITNESS_ID.')
param connectedWitnessId string = ''

@description('Tags for every resource: name=value;name=value.')
param customTags string = ''

@description('Addresses that get the alerts, separated by commas.')
param alertEmail string = ''

@description('An action group that gets the alerts. Without it or an address there are none.')
param alertActionGroupId string = ''

@allowed(['0', '1'])
@description('With 1, node-0 keeps its version and settings. Only deploy/aks/node.tmpl.yaml applies it.')
param heldNodes string

@allowed(['true', 'false'])
@description('Whether a deleted vault cannot be purged. That is irreversible, and blocks a rebuild under the same name for 90 days.')
param purgeProtection string

@description('Days after which the vault marks a secret as expired, or 0 for never. An expired secret can still be read.')
param expiryDays string

@description('This and the next three are subnets of an existing network, which a hook checks. Empty creates a network.')
param nodeSubnetId string = ''
param gatewaySubnetId string = ''
param controlPlaneSubnetId string = ''
param endpointSubnetId string = ''

@description('The resource group id of central privatelink zones, or "policy" if Azure Policy registers endpoints. Empty creates zones.')
param dnsZones string = ''

@allowed(['loadBalancer', 'userDefinedRouting', 'userAssignedNATGateway'])
@description('How the machines of the nodes reach the internet.')
param outboundType string

@description('Addresses of Kubernetes services. No connected network may use them.')
param serviceCidr string

@description('The output BATON_PACKED_SETTINGS of the last provisioning.')
param provisionedSettings string = ''

@allowed(['true', 'false', ''])
@description('Whether the gateways have a port for Kafka clients. Empty opens it only if kafkaHost is set.')
param kafka string = ''

@description('The name that Kafka clients connect to. Empty is the host name of the gateways.')
param kafkaHost string = ''

@description('The name that follows the primary of a pair: pair-name/main.bicep. Only gateway.bicep applies it.')
param kafkaPairHost string = ''

@description('Whether the cluster is one of a pair: true, false or empty. If true, a new cluster takes no writes before an attach.')
param paired string = ''

@secure()
@description('Certificate of both names with its key: a PEM or PFX file in base64. Empty keeps the one in the vault, or a hook issues one.')
param kafkaCertificate string = ''

@description('The schema registry that decodes messages for the status page and the CLI. Only gateway.bicep applies it.')
param schemaRegistryUrl string = ''

@description('The user or API key for that registry, if it asks for one.')
param schemaRegistryUser string = ''

@secure()
@description('The password of that user. Empty keeps the one in the Key Vault.')
param schemaRegistryPassword string = ''

// From the preprovision hook. The defaults keep azd from prompting before that hook has run; secret-pair.bicep refuses them.
@secure()
@description('What the control plane and the nodes show each other. Kept in Key Vault.')
param clusterSecret string = ''

@secure()
@description('What clusters that replicate to this one show: the token of this one in the replicate configuration. Kept in Key Vault.')
param replicationSecret string = ''

@secure()
@description('What clients show to gateways, and gateways to nodes. Kept in Key Vault.')
param clientSecret string = ''

@secure()
@description('What gateways show to the control plane. Kept in Key Vault.')
param gatewaySecret string = ''

// A second value of each secret, accepted during a rotation.
@secure()
param alternateClusterSecret string = ''

@secure()
param alternateReplicationSecret string = ''

@secure()
param alternateClientSecret string = ''

@secure()
param alternateGatewaySecret string = ''

@allowed(['true', 'false'])
@description('Whether nodes serve TLS. False only while programs that do not know the CA are still running.')
param tls string

// PEM files in base64, from the preprovision hook. The defaults keep azd from prompting before that hook has run.
@description('The private CA that issues the certificate of the nodes.')
param tlsCa string = ''

@description('Another CA to trust, while the CA is being replaced.')
param tlsOtherCa string = ''

@secure()
param tlsCaKey string = ''

@secure()
@description('The certificate of the nodes, followed by its key.')
param tlsNodeCertificate string = ''

var sizeDefaults = loadJsonContent('sizes.json')[size]
var nodeCount = empty(nodes) ? sizeDefaults.BATON_NODES : nodes

var trust = { ca: '${tlsCa},${tlsOtherCa}', serverName: 'node.baton.internal' }

// A private DNS zone takes 15 tags. Other resources take 50, of which this template and AKS need some.
var maxTags = bool(privateNetwork) ? 15 : 30
var teamTags = length(parseTags(customTags)) > maxTags
  ? fail('BATON_TAGS has ${length(parseTags(customTags))} tags. Give at most ${maxTags}.')
  : parseTags(customTags)
var tags = { ...teamTags, 'azd-env-name': environmentName, 'baton-cluster': clusterId }

// Azure cannot move AKS, the gateways' environment or an endpoint to another subnet, or change the services' addresses.
var subnetIds = [nodeSubnetId, gatewaySubnetId, controlPlaneSubnetId, endpointSubnetId]
var layout = empty(nodeSubnetId) ? '' : trim(toLower(join([bool(privateNetwork) ? 'private' : 'public', serviceCidr, ...subnetIds], ' ')))
var provisionedLayout = empty(provisionedSettings) ? '' : base64ToJson(provisionedSettings).layout
var createsNetwork = !empty(provisionedControlPlaneUrl) && layout != provisionedLayout
  ? fail(join(
      [
        'BATON_NODE_SUBNET_ID, another subnet, BATON_SERVICE_CIDR or BATON_PRIVATE_NETWORK has changed. Azure cannot do that in place.'
        'Deploy a new azd environment, or return to: ${empty(provisionedLayout) ? 'no subnet ids' : provisionedLayout}'
      ],
      ' '
    ))
  : empty(layout)

// network.bicep names it so. The id therefore tells without a call to Azure, and before anything is changed.
func isPrivateNetwork(id string) bool => contains(toLower(id), '/vnet-baton-private-')

// Azure cannot convert the gateways' environment, the Kubernetes cluster or the Service Bus namespace. It would refuse only after
// the storage account and the vault had been closed, or opened.
var wasPrivate = empty(provisionedLayout) ? isPrivateNetwork(provisionedNetworkId) : startsWith(provisionedLayout, 'private')
var isPrivate = !empty(provisionedControlPlaneUrl) && wasPrivate != bool(privateNetwork)
  ? fail(join(
      [
        'BATON_PRIVATE_NETWORK is ${privateNetwork}, but this cluster was provisioned as ${wasPrivate ? 'private' : 'public'}.'
        'Azure cannot change that in place. Set it to ${wasPrivate ? 'true' : 'false'}, or deploy a new azd environment.'
      ],
      ' '
    ))
  : isPrivateNetwork(peerNetworkId) && !bool(privateNetwork)
      ? fail('BATON_PRIVATE_NETWORK is false, but BATON_PEER_NETWORK_ID is the network of a private cluster. Set it to true.')
      : bool(privateNetwork)

// Both need another region. They are done once, so that this cluster can be provisioned while that region is down.
// The hooks' Peerings has them repeated after a cluster was rebuilt. A team that brings its network also connects it.
var newPeerId = !createsNetwork || peerNetworkId == peeredNetworkId ? '' : peerNetworkId
var newWitnessId = empty(witnessId) || witnessId == connectedWitnessId
  ? ''
  : !isPrivate
      ? fail('BATON_WITNESS_ID is ${witnessId}, but only a private cluster gets an endpoint for a witness. Set it to "".')
      : !contains(toLower(witnessId), '/providers/microsoft.storage/storageaccounts/')
          ? fail('BATON_WITNESS_ID is not the id of a storage account. Copy it from the witness\'s environment.')
          : witnessId

resource group 'Microsoft.Resources/resourceGroups@2024-03-01' = {
  name: 'rg-${environmentName}'
  location: location
  tags: tags
}

module network 'network.bicep' = if (createsNetwork) {
  name: 'network'
  scope: group
  params: {
    location: location
    tags: tags
    clusterId: clusterId
    number: networkNumber
    peerId: newPeerId
    isPrivate: isPrivate
  }
}

var networkId = createsNetwork ? network!.outputs.id : join(take(split(nodeSubnetId, '/'), 9), '/')

// Zones get only the team's tags, because both clusters of a pair write them.
module zones 'private-zone.bicep' = [
  for zone in items(loadJsonContent('private-zones.json')): if (isPrivate && empty(dnsZones)) {
    name: 'zone-${zone.key}'
    scope: group
    params: { name: zone.value, tags: teamTags, networkId: networkId, fallsBack: true }
  }
]

var oidcIssuer = empty(oidcAudience) ? '' : '${environment().authentication.loginEndpoint}${tenant().tenantId}/v2.0'

module cluster 'cluster.bicep' = {
  name: 'cluster'
  scope: group
  params: {
    location: location
    tags: tags
    clusterId: clusterId
    subnetId: createsNetwork ? network!.outputs.controlPlaneSubnetId : controlPlaneSubnetId
    isPrivate: isPrivate
    endpointSubnetId: createsNetwork ? network!.outputs.endpointSubnetId : endpointSubnetId
    zoneGroupId: empty(dnsZones) ? group.id : dnsZones == 'policy' ? '' : dnsZones
    purgeProtection: bool(purgeProtection)
    expiryDays: int(expiryDays)
    witnessId: newWitnessId
    deployerId: deployerId
    zoneRedundant: bool(zoneRedundant)
    softDeleteDays: int(softDeleteDays)
    lockStorage: bool(lockStorage)
    leaderPolicy: leaderPolicy
    paired: paired
    promotionReady: promotionReady == 'true' || (promotionReady == 'auto' && !empty(peerNetworkId))
    clusterSecret: clusterSecret
    replicationSecret: replicationSecret
    clientSecret: clientSecret
    gatewaySecret: gatewaySecret
    alternateClusterSecret: alternateClusterSecret
    alternateReplicationSecret: alternateReplicationSecret
    alternateClientSecret: alternateClientSecret
    alternateGatewaySecret: alternateGatewaySecret
    takesKafka: opensKafkaPort(kafka, kafkaHost)
    kafkaCertificate: kafkaCertificate
    schemaRegistryPassword: schemaRegistryPassword
    oidc: { issuer: oidcIssuer, audience: oidcAudience, scopes: oidcScopes, readers: oidcReaders, operators: oidcOperators }
    trust: trust
    tlsCaKey: tlsCaKey
    tlsNodeCertificate: tlsNodeCertificate
  }
  dependsOn: [zones]
}

module hosts 'hosts.bicep' = {
  name: 'hosts'
  scope: group
  params: {
    location: location
    tags: tags
    clusterId: clusterId
    nodes: int(nodeCount)
    machineSize: machineSize
    nodePool: nodePool
    maintenanceDay: maintenanceDay != 'auto' ? maintenanceDay : empty(peerNetworkId) ? 'Thursday' : 'Tuesday'
    nodeSubnetId: createsNetwork ? network!.outputs.nodeSubnetId : nodeSubnetId
    gatewaySubnetId: createsNetwork ? network!.outputs.gatewaySubnetId : gatewaySubnetId
    outboundType: outboundType
    serviceCidr: serviceCidr
    teamTags: teamTags
    nodeIdentityName: cluster.outputs.nodeIdentityName
    gatewayIdentityName: cluster.outputs.gatewayIdentityName
    logsName: cluster.outputs.logsName
    isPrivate: isPrivate
    networkId: networkId
  }
}

module alerts 'alerts.bicep' = if (!empty(alertEmail) || !empty(alertActionGroupId)) {
  name: 'alerts'
  scope: group
  params: {
    location: location
    tags: tags
    clusterId: clusterId
    insightsId: cluster.outputs.insightsId
    nodes: int(nodeCount)
    emails: empty(alertEmail) ? [] : map(split(alertEmail, ','), email => trim(email))
    actionGroupId: alertActionGroupId
  }
  dependsOn: [hosts]
}

// Both ways from here, like the peering. One after the other, because they write to the same zones.
module namesThere 'private-names.bicep' = if (isPrivate && !empty(newPeerId)) {
  name: 'private-names-there'
  scope: group
  params: { networkName: last(split(networkId, '/')), remoteId: newPeerId, tags: teamTags }
  dependsOn: [hosts]
}

var peer = split(empty(newPeerId) ? '/subscriptions/${subscription().subscriptionId}/resourceGroups/none' : newPeerId, '/')

module namesBack 'private-names.bicep' = if (isPrivateNetwork(newPeerId)) {
  name: 'private-names-back'
  scope: resourceGroup(peer[2], peer[4])
  params: { networkName: last(peer), remoteId: networkId, tags: teamTags }
  dependsOn: [namesThere]
}

// Last, because azd gets the output BATON_PROVISIONING only if all else succeeds. azd gives each deployment a new name.
module provisioning 'provisioning.bicep' = {
  name: 'provisioning'
  scope: group
  params: { name: deployment().name }
  dependsOn: [hosts, alerts, namesThere, namesBack]
}

// What the deployment of the nodes and the gateways refers to: deploy/aks/node.tmpl.yaml, gateway.parameters.json, deploy/hooks.
output AZURE_AKS_CLUSTER_NAME string = hosts.outputs.kubernetesName
output AZURE_CONTAINER_REGISTRY_ENDPOINT string = hosts.outputs.registryEndpoint
output AZURE_KEY_VAULT_NAME string = cluster.outputs.keyVaultName
output AZURE_TENANT_ID string = tenant().tenantId
output BATON_APPLICATION_INSIGHTS string = cluster.outputs.insightsConnectionString
output BATON_BLOB_URL string = cluster.outputs.blobUrl
output BATON_CONNECTED_WITNESS_ID string = witnessId
output BATON_CONTROL_PLANE_ID string = cluster.outputs.controlPlaneId
// For the witness, which is a deployment of its own: witness/main.bicep.
output BATON_CONTROL_PLANE_PRINCIPAL_ID string = cluster.outputs.controlPlanePrincipalId
output BATON_CONTROL_PLANE_URL string = cluster.outputs.controlPlaneUrl
output BATON_GATEWAY_ENVIRONMENT string = hosts.outputs.gatewayEnvironmentName
output BATON_GATEWAY_IDENTITY string = cluster.outputs.gatewayIdentityName
output BATON_GATEWAY_URL string = hosts.outputs.gatewayUrl
output BATON_KEY_VAULT_SCOPE string = 'https://${skip(environment().suffixes.keyvaultDns, 1)}/.default'
output BATON_KEY_VAULT_URL string = cluster.outputs.keyVaultUrl
output BATON_NETWORK_ID string = networkId
output BATON_NODE_CERTIFICATE_FILE string = bool(tls) ? '/secrets/node.pem' : ''
output BATON_NODE_CLIENT_ID string = cluster.outputs.nodeClientId
output BATON_NODE_SCHEME string = bool(tls) ? 'HTTPS' : 'HTTP'
output BATON_NODE_SUBNET string = createsNetwork ? network!.outputs.nodeAddresses : hosts.outputs.nodeAddresses
output BATON_OBSOLETE_ROLES string = join(cluster.outputs.obsoleteRoles, ' ')
output BATON_OIDC_ISSUER string = oidcIssuer
output BATON_PEERED_NETWORK_ID string = peerNetworkId
output BATON_PROVISIONING string = deployment().name
output BATON_QUEUES_HOST string = cluster.outputs.queuesHost
output BATON_QUEUES_ID string = cluster.outputs.queuesId
output BATON_RESOURCE_MANAGER_URL string = environment().resourceManager
output BATON_STORAGE_ID string = cluster.outputs.storageId
output BATON_TABLE_URL string = cluster.outputs.tableUrl
output BATON_TLS_SERVER_NAME string = trust.serverName
output BATON_TLS_TRUSTED string = trust.ca

// Every setting but the secrets, so that "azd env refresh" restores it. The hooks' KeptValues keeps these through "azd down".
output BATON_ACCEPT_CLIENT_SECRET string = acceptSharedLogin
output BATON_CHANNEL_METRICS string = channelMetrics
output BATON_CLUSTER_ID string = clusterId
output BATON_FUNCTION_KEY_NAME string = functionKeyName
output BATON_GATEWAYS string = empty(gateways) ? sizeDefaults.BATON_GATEWAYS : gateways
output BATON_GATEWAY_CORES string = gatewayCores
output BATON_KAFKA_BROKER_IDS string = kafkaBrokerIds
output BATON_KAFKA_HOST string = kafkaHost
output BATON_LEADER_POLICY string = leaderPolicy
output BATON_LOCK_STORAGE string = lockStorage
output BATON_LOW_LATENCY string = lowLatency
output BATON_MACHINE_SIZE string = machineSize
output BATON_MAINTENANCE_DAY string = maintenanceDay
output BATON_NETWORK string = networkNumber
output BATON_NODES string = nodeCount
output BATON_NODE_POOL string = nodePool
output BATON_OIDC_AUDIENCE string = oidcAudience
output BATON_OIDC_SCOPES string = oidcScopes
output BATON_OIDC_SUPERUSERS string = oidcSuperusers
output BATON_PACE_MS string = paceMs
output BATON_DEFAULT_TOPIC_CONFIGS string = defaultTopicConfigs
output BATON_PEER_NETWORK_ID string = peerNetworkId
output BATON_PRIVATE_NETWORK string = privateNetwork
output BATON_PROMOTION_READY string = promotionReady
output BATON_SOFT_DELETE_DAYS string = softDeleteDays
output BATON_TLS string = tls
output BATON_TLS_CA string = tlsCa
output BATON_TLS_OTHER_CA string = tlsOtherCa
output BATON_WITNESS_ID string = witnessId
output BATON_WRITES_PER_SECOND string = writesPerSecond
output BATON_ZONE_REDUNDANT string = zoneRedundant

// A template may have only 64 outputs, and this is the last. Add further settings here: the hooks' PackedSettings restores them.
var packedSettings = {
  BATON_ALERT_ACTION_GROUP_ID: alertActionGroupId
  BATON_ALERT_EMAIL: alertEmail
  BATON_CONTROL_PLANE_SUBNET_ID: controlPlaneSubnetId
  BATON_DNS_ZONES: dnsZones
  BATON_ENDPOINT_SUBNET_ID: endpointSubnetId
  BATON_GATEWAY_SUBNET_ID: gatewaySubnetId
  BATON_HELD_NODES: heldNodes
  BATON_KAFKA: kafka
  BATON_KAFKA_PAIR_HOST: kafkaPairHost
  BATON_NODE_SUBNET_ID: nodeSubnetId
  BATON_OIDC_OPERATORS: oidcOperators
  BATON_OIDC_READERS: oidcReaders
  BATON_OUTBOUND_TYPE: outboundType
  BATON_PAIRED: paired
  BATON_PURGE_PROTECTION: purgeProtection
  BATON_SCHEMA_REGISTRY_URL: schemaRegistryUrl
  BATON_SCHEMA_REGISTRY_USER: schemaRegistryUser
  BATON_SECRET_EXPIRY_DAYS: expiryDays
  BATON_SERVICE_CIDR: serviceCidr
  BATON_SIZE: size
  BATON_TAGS: customTags

  // No settings: SizeCheck compares the next provisioning with these.
  BATON_PROVISIONED_POOL: '${nodeCount} ${machineSize}'
  BATON_PROVISIONED_SIZE: size
}
output BATON_PACKED_SETTINGS string = base64(string({ settings: packedSettings, layout: layout }))
