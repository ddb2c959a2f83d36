// Creates nothing. Its entry in the resource group's deployments names the last provisioning that succeeded: deploy/hooks/settings.sh.
param name string

output name string = name
