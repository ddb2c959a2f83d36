// The witness of a pair, in a third region. It refers to no resource of either cluster, so it can be provisioned while one is down.
targetScope = 'subscription'

import { parseTags } from '../tags.bicep'

@minLength(1)
@maxLength(40)
@description('Name of the azd environment; the resource group is named after it.')
param environmentName string

@description('Region of the witness. It needs availability zones, and must differ from the regions of both clusters.')
param location string

@minLength(1)
@description('AZURE_LOCATION of the first cluster.')
param firstLocation string

@minLength(36)
@maxLength(36)
@description('BATON_CONTROL_PLANE_PRINCIPAL_ID of the first cluster.')
param firstPrincipalId string

@minLength(1)
@description('AZURE_LOCATION of the second cluster.')
param secondLocation string

@minLength(36)
@maxLength(36)
@description('BATON_CONTROL_PLANE_PRINCIPAL_ID of the second cluster.')
param secondPrincipalId string

@allowed(['true', 'false', ''])
@description('Whether only private endpoints reach the account. Each cluster creates its own. Empty leaves the account as it is.')
param privateNetwork string = ''

@description('Tags for every resource: name=value;name=value.')
param customTags string = ''

// Azure accepts both "East US" and "eastus".
func regionName(region string) string => toLower(replace(region, ' ', ''))

var thirdRegion = contains([regionName(firstLocation), regionName(secondLocation)], regionName(location))
  ? fail('AZURE_LOCATION is ${location}, the region of a cluster. The witness would be lost with that cluster. Set it to a third region.')
  : location

var principalIds = firstPrincipalId == secondPrincipalId
  ? fail('BATON_FIRST_PRINCIPAL_ID and BATON_SECOND_PRINCIPAL_ID are both ${firstPrincipalId}. Take one from each cluster\'s environment.')
  : [firstPrincipalId, secondPrincipalId]

var tags = { ...parseTags(customTags), 'azd-env-name': environmentName }

// A resource group's metadata is stored in its region.
resource group 'Microsoft.Resources/resourceGroups@2024-03-01' = {
  name: 'rg-${environmentName}'
  location: thirdRegion
  tags: tags
}

// Get Blob and Put Blob. The least built-in role that writes, Storage Blob Data Contributor, also deletes the blob and its container.
// All witnesses of a subscription share this definition. Its name must be unique in the tenant.
resource role 'Microsoft.Authorization/roleDefinitions@2022-04-01' = {
  name: guid(subscription().id, 'baton-witness')
  properties: {
    roleName: 'Baton Witness (${subscription().subscriptionId})'
    description: 'Reads and writes the witness blob of a Baton pair. Cannot delete it.'
    type: 'CustomRole'
    assignableScopes: [subscription().id]
    permissions: [
      {
        actions: []
        dataActions: [
          'Microsoft.Storage/storageAccounts/blobServices/containers/blobs/read'
          'Microsoft.Storage/storageAccounts/blobServices/containers/blobs/write'
        ]
      }
    ]
  }
}

module storage 'storage.bicep' = {
  name: 'storage'
  scope: group
  params: { location: thirdRegion, tags: tags, roleId: role.id, principalIds: principalIds, privateNetwork: privateNetwork }
}

// For the environments of private clusters.
output BATON_WITNESS_ID string = storage.outputs.id
// For baton witness set.
output BATON_WITNESS_URL string = storage.outputs.blobUrl
