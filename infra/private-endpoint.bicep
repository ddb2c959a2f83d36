// A private endpoint. Azure writes its address into the service's privatelink zone.
param location string
param tags object
param subnetId string
param targetId string

@description('The sub-resource to connect to: a key of private-zones.json.')
param groupId string

@description('The resource group of the zones. Empty leaves the record to Azure Policy.')
param zoneGroupId string

var zones = loadJsonContent('private-zones.json')

resource endpoint 'Microsoft.Network/privateEndpoints@2024-05-01' = {
  name: 'pe-${last(split(targetId, '/'))}-${groupId}'
  location: location
  tags: tags
  properties: {
    subnet: { id: subnetId }
    privateLinkServiceConnections: [{ name: groupId, properties: { privateLinkServiceId: targetId, groupIds: [groupId] } }]
  }

  resource records 'privateDnsZoneGroups' = if (!empty(zoneGroupId)) {
    name: 'default'
    properties: {
      privateDnsZoneConfigs: [
        { name: groupId, properties: { privateDnsZoneId: '${zoneGroupId}/providers/Microsoft.Network/privateDnsZones/${zones[groupId]}' } }
      ]
    }
  }
}
