#!/usr/bin/env bash
# Runs before provisioning and before deploying. Both apply every setting of this environment, and would undo another machine's changes.
source "$(dirname "$0")/group.sh"

if ! arm GET "$group/providers/Microsoft.Resources/deployments/provisioning?api-version=2021-04-01"; then
  # A new cluster, or one of templates without infra/provisioning.bicep.
  [ "$status" != 404 ] || exit 0
  fail "Cannot tell whether this environment's settings are current, so nothing was changed: $failure"
fi

last=$(field '.properties.outputs.name.value // empty')
[ -z "$last" ] || [ "$last" = "${BATON_PROVISIONING-}" ] ||
  fail "This environment has not seen the cluster's last provisioning, $last, and would undo its settings.
Run azd env refresh, and then repeat your own changes. To apply these settings anyway, run: azd env set BATON_PROVISIONING $last"
