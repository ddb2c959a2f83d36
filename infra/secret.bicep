// A secret in the vault, and who may read it. Each program reads those that it needs, and no other.
param keyVaultName string
param expiryDays int
param now string = utcNow('yyyy-MM-ddTHH:mm:ssZ')
param name string

@description('Names of identities.')
param readers array

@secure()
param value string

// An hour early, because a policy measures the validity by the vault's clock.
var attributes = expiryDays == 0 ? {} : { exp: dateTimeToEpoch(now) + (expiryDays * 86400 - 3600) }
var roleIds = loadJsonContent('roles.json')
var secretsUser = subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roleIds['Key Vault Secrets User'])

resource keyVault 'Microsoft.KeyVault/vaults@2026-02-01' existing = {
  name: keyVaultName

  resource secret 'secrets' = {
    name: name
    properties: { value: value, contentType: 'text/plain', attributes: attributes }
  }
}

resource identities 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' existing = [
  for reader in readers: {
    name: reader
  }
]

resource roles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for (reader, i) in readers: {
    name: guid(keyVault::secret.id, identities[i].id, secretsUser)
    scope: keyVault::secret
    properties: {
      principalId: identities[i].properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: secretsUser
    }
  }
]

#disable-next-line outputs-should-not-contain-secrets // An address, which opens nothing.
output versionUrl string = keyVault::secret.properties.secretUriWithVersion
