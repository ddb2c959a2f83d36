#!/usr/bin/env bash
# Runs after the nodes' manifests are applied: waits until every node that is not held back runs the new image.
source "$(dirname "$0")/requests.sh"

kubectl=(kubectl --context "$AZURE_AKS_CLUSTER_NAME" --namespace baton)
"${kubectl[@]}" rollout status statefulset/node --timeout "${BATON_HOOK_TIMEOUT:-600}s" || {
  "${kubectl[@]}" get pods --output wide >&2
  fail "The nodes did not become ready. See: ${kubectl[*]} describe pods"
}

# The held node may need its old roles.
[ "${BATON_HELD_NODES-}" != 1 ] || exit 0

# A resource lock refuses the deletion of role assignments, so none is attempted unless the assignment exists.
delete_role() {
  local path="$1?api-version=2022-04-01"
  arm GET "$path" && arm DELETE "$path" && return
  case $status:$response in
    404:*) ;;
    409:*ScopeLocked*) echo "A resource lock keeps an obsolete role assignment. Lift the lock once, and run azd up again: $1" >&2 ;;
    *) return 1 ;;
  esac
}

# A deployment never deletes a role assignment that its template has dropped. Old nodes need theirs, so this comes after the rollout.
for role in $BATON_OBSOLETE_ROLES; do
  retry "delete an obsolete role assignment" delete_role "$role"
done
