#!/usr/bin/env bash
# Runs before provisioning and before "azd down", and records that another cluster has BATON_KAFKA_PAIR_HOST too. A rebuilt cluster cannot
# know that, and would take the name from the primary. A single cluster may use the name as its second one, so there is no fixed default.
source "$(dirname "$0")/probe.sh"

[ -n "${BATON_KAFKA_PAIR_HOST-}" ] && [ -z "${BATON_KAFKA_PAIR_SHARED-}" ] || exit 0

# This deployment may be what repairs the cluster. Before the first one, the key or the route is missing.
unchecked() {
  [ "$status" = 404 ] || echo "If this cluster is one of a pair, set BATON_KAFKA_PAIR_SHARED to true. That was not checked: $failure" >&2
  exit 0
}

if [ -z "${BATON_PEER_NETWORK_ID-}" ]; then
  [ -n "${BATON_CONTROL_PLANE_URL-}" ] && [ -n "$vault_url" ] || exit 0
  vault GET function-key || unchecked
  control_plane "$(field .value)" GET replicate-configuration || unchecked

  # A promoted cluster is standalone until the failback.
  [ "$(field '.role == "primary" or .role == "secondary" or .formerPrimary != null')" = true ] || exit 0
fi

set_values "$(assignment BATON_KAFKA_PAIR_SHARED true)"
echo "Set BATON_KAFKA_PAIR_SHARED to true, because this cluster is one of a pair." \
  "If no other cluster has the name ${BATON_KAFKA_PAIR_HOST-}, set it to false."
