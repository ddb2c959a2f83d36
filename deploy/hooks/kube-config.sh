#!/usr/bin/env bash
# Runs before provisioning, and again before the nodes are deployed. azd calls kubectl after each, in one of two ways:
# - With KUBECONFIG, it uses the current context, whichever cluster that is. One cluster's nodes could replace the other's.
# - Without it, it overwrites ~/.kube/config with this cluster alone.
source "$(dirname "$0")/requests.sh"

# Kubernetes takes only Entra ID's tokens. azd itself would look for kubelogin only after provisioning.
need kubectl kubelogin

if [ -n "${KUBECONFIG-}" ]; then
  cluster=${AZURE_AKS_CLUSTER_NAME-}
  [ -n "$cluster" ] || fail "KUBECONFIG is $KUBECONFIG, so azd would use its current context instead of the new cluster. Unset KUBECONFIG."
  context=$(kubectl config current-context) || context="not set"
  [ "$context" = "$cluster" ] || fail "KUBECONFIG is $KUBECONFIG, and its current context is $context. azd would deploy the nodes there" \
    "instead of to $cluster. Unset KUBECONFIG, or run: kubectl config use-context $cluster"
elif [ -s ~/.kube/config ]; then
  contexts=$(kubectl config get-contexts --output name)

  # azd fetches the credentials of Baton's clusters itself. The checksum in the name keeps a backup from replacing a different one.
  if grep -qv '^aks-baton-' <<<"$contexts"; then
    backup=~/.kube/config.before-azd-$(cksum <~/.kube/config | cut -d' ' -f1)
    (umask 077 && cp ~/.kube/config "$backup")
    echo "azd will overwrite ~/.kube/config. Your contexts are saved in $backup."
  fi
fi
