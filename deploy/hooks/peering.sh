#!/usr/bin/env bash
# Runs before provisioning. The template connects to the other cluster and to the witness only once. This has it connect again after
# either cluster was rebuilt. A "predown" hook could not: azd runs that before it asks whether to delete anything.
source "$(dirname "$0")/group.sh"

peer=${BATON_PEER_NETWORK_ID-}
version=api-version=2024-05-01
[ -n "$peer${BATON_CONNECTED_WITNESS_ID-}" ] || exit 0

# forget VARIABLE. azd skips a provisioning whose parameters equal the last one's, so an empty value might work only once.
forget() { [ -z "${!1-}" ] || set_values "$(assignment "$1" "none-since-$(date +%s)")"; }

# peerings STATE PREFIX: of the network in the last response, those in that state with a network whose id starts so.
peerings() {
  state=$1 prefix=$2 field '.properties.virtualNetworkPeerings[]? | select(.properties.peeringState == env.state)
    | select(.properties.remoteVirtualNetwork.id | ascii_downcase | startswith(env.prefix | ascii_downcase)) | .id'
}

is_deleted() {
  arm GET "$1?$version" || [ "$status" != 404 ] || return 0
  [ "$status" != 200 ] || failure="it still exists"
  return 1
}

list_resources

# A team's own network outlives the cluster, and the team connects it.
if [ -n "${BATON_NODE_SUBNET_ID-}" ]; then
  [ -n "$(resource kv-baton-)" ] || forget BATON_CONNECTED_WITNESS_ID
  exit 0
fi

network=$(resource vnet-baton-) disconnected=''
if [ -z "$network" ]; then
  forget BATON_CONNECTED_WITNESS_ID
fi
[ -n "$peer" ] || exit 0

if [ -n "$network" ]; then
  arm GET "$network?$version" || fail "Failed to read the cluster's network: $failure"
  [ -z "$(peerings Connected "$peer")" ] || exit 0
  disconnected=$(peerings Disconnected "${peer%%/providers/*}/")
fi

if ! arm GET "$peer?$version"; then
  [[ -n $network && $peer == "${BATON_PEERED_NETWORK_ID-}" ]] ||
    fail "Failed to read BATON_PEER_NETWORK_ID: $failure"$'\n'"Deploy the first cluster, or set the variable to \"\" to do without it."
  echo "The networks are not peered, and stay so, because the other cluster's cannot be read: $failure" >&2
  exit 0
fi

# Azure refuses a new peering while the other half of the old one exists.
for peering in $disconnected $(peerings Disconnected "$group/"); do
  echo "Deleting the disconnected peering ${peering##*/}."
  arm DELETE "$peering?$version" || fail "Failed to delete it: $failure"
  retry "delete $peering" is_deleted "$peering"
done
forget BATON_PEERED_NETWORK_ID
