# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
# One deployment is one cluster. A disaster-recovery pair is two azd environments in two regions.
name: baton
requiredVersions:
  # Older versions hide the output of "postdeploy" during "azd up".
  azd: ">= 1.34.2"
services:
  # The only project that is built on this machine. azd builds services in parallel, and two would lock each other's files in obj/.
  control-plane:
    project: ./src/Functions
    language: csharp
    host: function
    hooks:
      postdeploy: { run: ../../deploy/hooks/control-plane-postdeploy.cs }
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
      predeploy: { run: ../../deploy/hooks/node-predeploy.cs }
      postdeploy: { run: ../../deploy/hooks/node-postdeploy.cs }
# src/Deployment/Hooks/Hook.cs lists the steps of each.
hooks:
  preprovision: { run: deploy/hooks/preprovision.cs, interactive: true }
  postprovision: { run: deploy/hooks/postprovision.cs, interactive: true }
  predeploy: { run: deploy/hooks/predeploy.cs, interactive: true }
  postdeploy: { run: deploy/hooks/postdeploy.cs, interactive: true }
  predown: { run: deploy/hooks/predown.cs, interactive: true }
  postdown: { run: deploy/hooks/postdown.cs, interactive: true }
infra:
  provider: bicep
  path: infra
  module: main
