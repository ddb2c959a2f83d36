#!/usr/bin/env bash
# Runs after the nodes' manifests are applied: waits until every node runs the new image.
source "$(dirname "$0")/requests.sh"

kubectl=(kubectl --context "$AZURE_AKS_CLUSTER_NAME" --namespace baton)
"${kubectl[@]}" rollout status statefulset/node --timeout "${BATON_HOOK_TIMEOUT:-600}s" || {
  "${kubectl[@]}" get pods --output wide >&2
  fail "The nodes did not become ready. See: ${kubectl[*]} describe pods"
}

# A deployment never deletes a role assignment that its template has dropped. Old nodes need theirs, so this comes after the rollout.
for assignment in $BATON_OBSOLETE_ROLES; do
  retry "delete an obsolete role assignment" arm DELETE "$assignment?api-version=2022-04-01"
done
