// A secret and its alternate, which programs also accept during a rotation: docs/operate/security.md.
param keyVaultName string
param name string
param expiryDays int

@description('Names of identities.')
param readers array

@description('Those of them that check the secret, and do not only send it.')
param alternateReaders array = readers

@secure()
@minLength(16)
param value string

@secure()
@description('Empty outside a rotation. The vault then has the secret under both names.')
param alternate string

module main 'secret.bicep' = {
  name: '${name}-main'
  params: { keyVaultName: keyVaultName, expiryDays: expiryDays, name: name, value: value, readers: readers }
}

module other 'secret.bicep' = {
  name: '${name}-alternate'
  params: {
    keyVaultName: keyVaultName
    expiryDays: expiryDays
    name: 'alternate-${name}'
    value: empty(alternate) ? value : alternate
    readers: alternateReaders
  }
}

// With their versions. The platform caches a reference without one for a day.
output reference string = '@Microsoft.KeyVault(SecretUri=${main.outputs.versionUrl})'
output alternateReference string = '@Microsoft.KeyVault(SecretUri=${other.outputs.versionUrl})'
