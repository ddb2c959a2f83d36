# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
# The name of a pair is an azd project of its own, so that it outlives azd down of either cluster, and the loss of its region.
name: baton-pair-name
requiredVersions:
  azd: ">= 1.31.2"
hooks:
  # azd refuses an entry point outside this folder.
  preprovision: { run: preprovision.cs, interactive: true }
infra:
  provider: bicep
  path: .
  module: main
