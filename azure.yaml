# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
# One deployment is one cluster. A disaster-recovery pair is two azd environments in two regions.
name: baton
requiredVersions:
  azd: ">= 1.31.2"
services:
  # The only project that is built on this machine. azd builds services in parallel, and two would lock each other's files in obj/.
  control-plane:
    project: ./src/Functions
    language: csharp
    host: function
    hooks:
      postdeploy: { shell: sh, run: bash ../../deploy/hooks/control-plane.sh }
  # A gateway is ready only when it has a route from the control plane.
  gateway:
    project: ./src/Gateway
    language: docker
    host: containerapp
    docker: { context: ../.., remoteBuild: true }
    uses: [control-plane]
  # For AKS, azd builds an image only from a Dockerfile. It waits for Deployments, but not for a StatefulSet: the hook does.
  node:
    project: ./src/Node
    language: docker
    host: aks
    docker: { context: ../.., remoteBuild: true }
    k8s:
      deploymentPath: ../../deploy/aks
    uses: [control-plane, gateway]
    hooks:
      predeploy: { shell: sh, run: bash ../../deploy/hooks/kube-config.sh }
      postdeploy: { shell: sh, run: bash ../../deploy/hooks/nodes.sh }
hooks:
  # Separate entries, because azd reloads its environment only between them.
  preprovision:
    - { shell: sh, run: bash deploy/hooks/unpack.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/values.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/release.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/kube-config.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/settings.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/existing.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/pair.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/secrets.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/certificates.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/text.sh infra/*.parameters.json deploy/aks/*.tmpl.yaml, interactive: true }
    - { shell: sh, run: bash deploy/hooks/providers.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/peering.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/private-network.sh --warn, interactive: true }
  postprovision:
    - { shell: sh, run: bash deploy/hooks/provisioned.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/unpack.sh --provisioned, interactive: true }
  predeploy:
    - { shell: sh, run: bash deploy/hooks/unpack.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/values.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/release.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/text.sh infra/*.parameters.json deploy/aks/*.tmpl.yaml, interactive: true }
    - { shell: sh, run: bash deploy/hooks/private-network.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/settings.sh, interactive: true }
  postdeploy:
    - { shell: sh, run: bash deploy/hooks/check.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/kafka-port.sh, interactive: true }
  predown:
    - { shell: sh, run: bash deploy/hooks/unpack.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/pair.sh, interactive: true }
    - { shell: sh, run: bash deploy/hooks/down.sh, interactive: true }
  postdown: { shell: sh, run: bash deploy/hooks/down.sh --restore, interactive: true }
infra:
  provider: bicep
  path: infra
  module: main
