#!/usr/bin/env bash
# Runs before a private cluster's programs are deployed, and fails unless this machine reaches its private endpoints.
# With --warn it runs before provisioning, and only warns: provisioning creates the network, and may be what repairs it.
source "$(dirname "$0")/requests.sh"

[ "${BATON_PRIVATE_NETWORK-}" = true ] || exit 0

is_inside() {
  failure="the network does not exist yet"
  [ -n "${BATON_KEY_VAULT_URL-}" ] || return

  # Any other response came through the endpoint, also a 403 for a role that does not apply yet.
  vault GET client-secret || [[ $status != 0 && $response != *ForbiddenByConnection* ]] || return

  # The public address returns 403. Before its first deployment the app itself may respond with anything, or not at all.
  request '' GET "$BATON_CONTROL_PLANE_URL/api/health" || true
  failure="$BATON_CONTROL_PLANE_URL returned 403"
  [ "$status" != 403 ]
}

is_inside && exit 0

advice="BATON_PRIVATE_NETWORK is true, and this machine is outside the cluster's network or does not use its DNS zones: $failure.
Run azd up from a machine in that network, as docs/operate/deploy.md describes."
[ "${1-}" = --warn ] || fail "$advice"
echo "$advice
Unless this machine is in the peer cluster's network, azd provisions all resources, and then fails when kubectl cannot connect." >&2
