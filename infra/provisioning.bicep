// Creates nothing. Its entry in the resource group's deployments names the last provisioning that succeeded: LastProvisioning.cs.
param name string

output name string = name
