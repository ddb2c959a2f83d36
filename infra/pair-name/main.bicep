// A DNS name that follows the primary of a pair. It refers to no resource of either cluster, so it can be provisioned while one is down.
targetScope = 'subscription'

import { parseTags } from '../tags.bicep'

@minLength(1)
@maxLength(40)
@description('Name of the azd environment; the resource group is named after it.')
param environmentName string

@description('Region of the resource group. Traffic Manager is global, and needs that region only for a change of the profile.')
param location string

@description('BATON_GATEWAY_URL of the first cluster. The name leads there while neither cluster, or both, report being the primary.')
param firstGatewayUrl string

@description('BATON_GATEWAY_URL of the second cluster.')
param secondGatewayUrl string

@description('Tags for every resource: name=value;name=value.')
param customTags string = ''

func hostOf(url string) string => split(replace(toLower(trim(url)), 'https://', ''), '/')[0]

// The ingress routes by host name. It would reject the probes of any other name for the same gateways, such as BATON_KAFKA_HOST.
func gatewayHost(setting string, url string) string =>
  startsWith(hostOf(url), 'gateway.') && contains(hostOf(url), '.azurecontainerapps.') && !contains(hostOf(url), ':')
    ? hostOf(url)
    : fail('${setting} is ${url}, which is not the address of a cluster\'s gateways. Set it to that cluster\'s BATON_GATEWAY_URL.')

func gatewayHosts(first string, second string) string[] =>
  hostOf(first) == hostOf(second)
    ? fail('BATON_FIRST_GATEWAY_URL and BATON_SECOND_GATEWAY_URL are both ${first}. Take one from each cluster\'s environment.')
    : [gatewayHost('BATON_FIRST_GATEWAY_URL', first), gatewayHost('BATON_SECOND_GATEWAY_URL', second)]

// With "none" for both, the profile has no endpoints. That reserves the name for the certificates of clusters that do not exist yet.
var hosts = firstGatewayUrl == 'none' && secondGatewayUrl == 'none' ? [] : gatewayHosts(firstGatewayUrl, secondGatewayUrl)

var tags = { ...parseTags(customTags), 'azd-env-name': environmentName }

resource group 'Microsoft.Resources/resourceGroups@2024-03-01' = {
  name: 'rg-${environmentName}'
  location: location
  tags: tags
}

module profile 'profile.bicep' = {
  name: 'profile'
  scope: group
  params: { tags: tags, hosts: hosts }
}

// The target of a CNAME, or itself the clusters' BATON_KAFKA_PAIR_HOST.
output BATON_PAIR_DNS_NAME string = profile.outputs.dnsName
// For az network traffic-manager profile show.
output BATON_PAIR_PROFILE_ID string = profile.outputs.id
