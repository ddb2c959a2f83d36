// Makes the private cluster of this resource group resolve in the other network of its pair: its control plane for the other cluster,
// and its gateways and vault for the clients and operators there.
//
// A network links only one zone of each name, and a shared zone would be lost with its resource group. So each cluster keeps its own
// privatelink zones, and gets copies of the other's records. An endpoint keeps its address for life.
param networkName string
param remoteId string
param tags object

// All names of a cluster end alike: cluster.bicep, hosts.bicep.
var unique = last(split(networkName, '-'))
var appNames = ['func-baton-${unique}', 'func-baton-${unique}.scm']
var vaultName = 'kv-baton-${take(unique, 12)}'

var remote = split(remoteId, '/')
var zones = loadJsonContent('private-zones.json')

resource appRecord 'Microsoft.Network/privateDnsZones/A@2024-06-01' existing = {
  name: '${zones.sites}/${appNames[0]}'
}

resource vaultRecord 'Microsoft.Network/privateDnsZones/A@2024-06-01' existing = {
  name: '${zones.vault}/${vaultName}'
}

resource gateways 'Microsoft.App/managedEnvironments@2025-01-01' existing = {
  name: 'cae-baton-${unique}'
}

// A public cluster has neither zone yet.
module app 'private-zone.bicep' = {
  name: 'peer-zone-sites'
  scope: resourceGroup(remote[2], remote[4])
  params: {
    name: zones.sites
    tags: tags
    networkId: remoteId
    fallsBack: true
    records: [for name in appNames: { name: name, address: appRecord.properties.aRecords[0].ipv4Address }]
  }
}

module vault 'private-zone.bicep' = {
  name: 'peer-zone-vault'
  scope: resourceGroup(remote[2], remote[4])
  params: {
    name: zones.vault
    tags: tags
    networkId: remoteId
    fallsBack: true
    records: [{ name: vaultName, address: vaultRecord.properties.aRecords[0].ipv4Address }]
  }
}

// This zone's name is unique, so any network can link it.
module gateway 'private-zone.bicep' = {
  name: 'peer-zone-gateways'
  params: { name: gateways.properties.defaultDomain, tags: tags, networkId: remoteId, fallsBack: false }
}
