// A secret whose value a hook stores after provisioning, and who may read it. A value that is already there stays.
param keyVaultName string
param expiryDays int
param now string = utcNow('yyyy-MM-ddTHH:mm:ssZ')
param name string

@description('Names of the identities that may read it.')
param readers array

// An hour early, because a policy measures the validity by the vault's clock.
var attributes = expiryDays == 0 ? {} : { exp: dateTimeToEpoch(now) + (expiryDays * 86400 - 3600) }
var roleIds = loadJsonContent('roles.json')
var secretsUser = subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roleIds['Key Vault Secrets User'])

resource keyVault 'Microsoft.KeyVault/vaults@2026-02-01' existing = {
  name: keyVaultName
}

// A role assignment needs its scope to exist. No program accepts this value, as a key or as a certificate.
@onlyIfNotExists()
resource secret 'Microsoft.KeyVault/vaults/secrets@2026-02-01' = {
  parent: keyVault
  name: name
  properties: { value: 'not yet deployed', contentType: 'text/plain', attributes: attributes }
}

resource identities 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' existing = [
  for reader in readers: {
    name: reader
  }
]

resource roles 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for (reader, i) in readers: {
    name: guid(secret.id, identities[i].id, secretsUser)
    scope: secret
    properties: {
      principalId: identities[i].properties.principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: secretsUser
    }
  }
]
