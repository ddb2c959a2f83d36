#!/usr/bin/env bash
# Runs before provisioning and before "azd down", and records that this cluster is one of a pair. A rebuilt cluster cannot know that, and
# would take writes beside the primary.
source "$(dirname "$0")/probe.sh"

[ -z "${BATON_PAIRED-}" ] || exit 0

# The hook of 0.10.0 stored it under this name, and the cluster may be lost by now.
if [[ ${BATON_KAFKA_PAIR_SHARED-} =~ ^(true|false)$ ]]; then
  set_values "$(assignment BATON_PAIRED "${BATON_KAFKA_PAIR_SHARED-}")"
  echo "Set BATON_PAIRED to ${BATON_KAFKA_PAIR_SHARED-}. It replaces BATON_KAFKA_PAIR_SHARED."
  exit 0
fi

# This deployment may be what repairs the cluster. Before the first one, the key or the route is missing.
unchecked() {
  [ "$status" = 404 ] || echo "If this cluster is one of a pair, set BATON_PAIRED to true. That was not checked: $failure" >&2
  exit 0
}

if [ -z "${BATON_PEER_NETWORK_ID-}" ]; then
  [ -n "${BATON_CONTROL_PLANE_URL-}" ] && [ -n "$vault_url" ] || exit 0
  vault GET function-key || unchecked
  control_plane "$(field .value)" GET replicate-configuration || unchecked

  # A promoted cluster is standalone until the failback.
  [ "$(field '.role == "primary" or .role == "secondary" or .formerPrimary != null')" = true ] || exit 0
fi

set_values "$(assignment BATON_PAIRED true)"
echo "Set BATON_PAIRED to true, because this cluster is one of a pair: while it is new, it takes no writes until it is attached." \
  "For a single cluster, set it to false."
