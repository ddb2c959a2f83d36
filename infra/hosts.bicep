// Where nodes and gateways run. docs/reference/deployment.md says why nodes run on Kubernetes and gateways in Container Apps.
param location string
param tags object
param teamTags object
param clusterId string
param nodes int
param machineSize string
param nodePool string
param maintenanceDay string
param nodeSubnetId string
param gatewaySubnetId string
param nodeIdentityName string
param gatewayIdentityName string
param logsName string
param isPrivate bool
param networkId string
param outboundType string
param serviceCidr string

var unique = uniqueString(resourceGroup().id, clusterId)
var roles = loadJsonContent('roles.json')

resource nodeIdentity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' existing = {
  name: nodeIdentityName

  // The nodes' service account is this identity: deploy/aks/node.tmpl.yaml.
  resource serviceAccount 'federatedIdentityCredentials' = {
    name: 'node'
    properties: {
      issuer: kubernetes.properties.oidcIssuerProfile.issuerURL
      subject: 'system:serviceaccount:baton:node'
      audiences: ['api://AzureADTokenExchange']
    }
  }
}

resource gatewayIdentity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' existing = {
  name: gatewayIdentityName
}

// Public also in a private cluster: the builds that azd runs in the registry come from outside the network.
resource registry 'Microsoft.ContainerRegistry/registries@2025-11-01' = {
  name: 'baton${unique}'
  location: location
  tags: tags
  sku: { name: 'Basic' }
  // The other mode, which Azure will make the default, ignores the role AcrPull.
  properties: { adminUserEnabled: false, roleAssignmentMode: 'LegacyRegistryPermissions' }
}

resource kubernetesIdentity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = {
  name: 'id-baton-kubernetes-${unique}'
  location: location
  tags: tags
}

module nodeSubnet 'node-subnet.bicep' = {
  name: 'node-subnet-${unique}'
  scope: resourceGroup(split(nodeSubnetId, '/')[4])
  params: { id: nodeSubnetId, identityId: kubernetesIdentity.id, principalId: kubernetesIdentity.properties.principalId }
}

// The pool's type, the load balancer and the outbound type are named, because Azure changes its defaults.
resource kubernetes 'Microsoft.ContainerService/managedClusters@2025-05-01' = {
  name: 'aks-baton-${unique}'
  location: location
  tags: union(tags, { 'azd-service-name': 'node' })
  sku: { name: 'Base', tier: 'Free' }
  identity: {
    type: 'UserAssigned'
    userAssignedIdentities: { '${kubernetesIdentity.id}': {} }
  }
  properties: {
    dnsPrefix: 'baton-${unique}'
    // A local account is an administrator's certificate, which names nobody and outlasts its holder's roles. cluster.bicep has azd's role.
    enableRBAC: true
    aadProfile: { managed: true, enableAzureRBAC: true }
    disableLocalAccounts: true
    // Without a zone, public DNS has the API server's private address. It then resolves in every connected network.
    ...(isPrivate
      ? { apiServerAccessProfile: { enablePrivateCluster: true, privateDNSZone: 'none', enablePrivateClusterPublicFQDN: true } }
      : {})
    agentPoolProfiles: [
      {
        name: nodePool
        mode: 'System'
        type: 'VirtualMachineScaleSets'
        tags: teamTags
        count: nodes
        availabilityZones: ['1', '2', '3']
        vmSize: machineSize
        // The replicas are on this disk. Without osDiskType, AKS puts it on the machine's local SSD if it fits there.
        // Otherwise it is a managed disk, limited to 50 MB/s at this size.
        osDiskSizeGB: 64
        osSKU: 'AzureLinux'
        vnetSubnetID: nodeSubnetId
        maxPods: 30
        // A new machine comes before an old one is drained.
        upgradeSettings: { maxSurge: '1' }
      }
    ]
    networkProfile: {
      // Pods have addresses of the network, which the control plane and the gateways call. An overlay would hide them.
      networkPlugin: 'azure'
      // Without a policy engine, Kubernetes accepts a NetworkPolicy and ignores it.
      networkDataplane: 'cilium'
      networkPolicy: 'cilium'
      loadBalancerSku: 'standard'
      outboundType: outboundType
      serviceCidr: serviceCidr
      dnsServiceIP: cidrHost(serviceCidr, 9)
    }
    oidcIssuerProfile: { enabled: true }
    securityProfile: { workloadIdentity: { enabled: true } }
    addonProfiles: { azureKeyvaultSecretsProvider: { enabled: true, config: { enableSecretRotation: 'true' } } }
    // A channel and no version: AKS retires each version, and refuses a template with an older one than it has upgraded to.
    autoUpgradeProfile: { upgradeChannel: 'stable', nodeOSUpgradeChannel: 'NodeImage' }
  }
  dependsOn: [nodeSubnet]
}

// Without a window, AKS may reimage the machines of both clusters of a pair at once. It needs four hours or more.
@batchSize(1)
resource maintenance 'Microsoft.ContainerService/managedClusters/maintenanceConfigurations@2025-05-01' = [
  for schedule in ['aksManagedAutoUpgradeSchedule', 'aksManagedNodeOSUpgradeSchedule']: {
    parent: kubernetes
    name: schedule
    properties: {
      maintenanceWindow: {
        schedule: { weekly: { dayOfWeek: maintenanceDay, intervalWeeks: 1 } }
        startTime: '02:00'
        utcOffset: '+00:00'
        durationHours: 6
      }
    }
  }
]

resource kubernetesPull 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(registry.id, kubernetes.id, roles.AcrPull)
  scope: registry
  properties: {
    principalId: kubernetes.properties.identityProfile.kubeletidentity.objectId
    principalType: 'ServicePrincipal'
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.AcrPull)
  }
}

resource gatewayPull 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(registry.id, gatewayIdentity.id, roles.AcrPull)
  scope: registry
  properties: {
    principalId: gatewayIdentity.properties.principalId
    principalType: 'ServicePrincipal'
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.AcrPull)
  }
}

resource logs 'Microsoft.OperationalInsights/workspaces@2023-09-01' existing = {
  name: logsName
}

resource gateways 'Microsoft.App/managedEnvironments@2025-01-01' = {
  name: 'cae-baton-${unique}'
  location: location
  tags: tags
  properties: {
    // In an internal environment, an app's external ports, HTTP and Kafka, are on a load balancer in the subnet.
    vnetConfiguration: { infrastructureSubnetId: gatewaySubnetId, internal: isPrivate }
    // Provisioning applies this list, so the profile of a premium ingress belongs here, not only in the portal.
    workloadProfiles: [{ name: 'Consumption', workloadProfileType: 'Consumption' }]
    zoneRedundant: true
    // The newer destination, azure-monitor, needs a diagnostic setting, and only preview versions of that API work.
    appLogsConfiguration: {
      destination: 'log-analytics'
      logAnalyticsConfiguration: { customerId: logs.properties.customerId, sharedKey: logs.listKeys().primarySharedKey }
    }
  }
}

module gatewayZone 'private-zone.bicep' = if (isPrivate) {
  name: 'zone-gateways'
  params: {
    name: gateways.properties.defaultDomain
    tags: teamTags
    networkId: networkId
    fallsBack: false
    records: [{ name: '*', address: gateways.properties.staticIp }]
  }
}

output gatewayEnvironmentName string = gateways.name
output gatewayUrl string = 'https://gateway.${gateways.properties.defaultDomain}'
output kubernetesName string = kubernetes.name
output nodeAddresses string = nodeSubnet.outputs.addresses
output registryEndpoint string = registry.properties.loginServer
