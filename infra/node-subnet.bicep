// Lets AKS put machines into the nodes' subnet. A module, because a team's own network is in another resource group.
param id string
param identityId string
param principalId string

var role = loadJsonContent('roles.json')['Network Contributor']

resource subnet 'Microsoft.Network/virtualNetworks/subnets@2024-05-01' existing = {
  name: '${split(id, '/')[8]}/${last(split(id, '/'))}'
}

resource assignment 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(id, identityId, role)
  scope: subnet
  properties: {
    principalId: principalId
    principalType: 'ServicePrincipal'
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', role)
  }
}

output addresses string = subnet.properties.?addressPrefix ?? first(subnet.properties.?addressPrefixes ?? [''])!
