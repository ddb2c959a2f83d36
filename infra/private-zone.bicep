// A private DNS zone, its link to one network, and A records. Other links and records of an existing zone stay.
param name string
param tags object
param networkId string
param records { name: string, address: string }[] = []

@description('For privatelink zones: a name without a record resolves publicly. Otherwise the zone hides other owners\' resources.')
param fallsBack bool

resource zone 'Microsoft.Network/privateDnsZones@2024-06-01' = {
  name: name
  location: 'global'
  tags: tags

  resource link 'virtualNetworkLinks' = {
    name: last(split(networkId, '/'))
    location: 'global'
    tags: tags
    properties: {
      virtualNetwork: { id: networkId }
      registrationEnabled: false
      ...(fallsBack ? { resolutionPolicy: 'NxDomainRedirect' } : {})
    }
  }

  resource addresses 'A' = [
    for record in records: {
      name: record.name
      properties: { ttl: 60, aRecords: [{ ipv4Address: record.address }] }
    }
  ]
}
