#!/usr/bin/env bash
# Runs before provisioning and before deploying, and refuses to roll this release into a cluster with servers that are older than the
# previous one. A cluster whose nodes are stopped passes: azd replaces the control plane and the gateways before it starts a node.
source "$(dirname "$0")/probe.sh"

previous=0.10.0
current=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' "$(dirname "$0")/../../Directory.Build.props")

[ -n "${BATON_CONTROL_PLANE_URL-}" ] && [ -n "$vault_url" ] || exit 0

# This deployment may be what repairs the cluster, and new servers do not start beside old nodes either. Before the first one,
# the key or the route is missing.
unchecked() {
  [ "$status" = 404 ] || echo "The running cluster's versions were not checked: $failure" >&2
  exit 0
}

vault GET function-key || unchecked
control_plane "$(field .value)" GET topology || unchecked

# The last node to stop is not marked failed, so its heartbeat decides. Versions before 0.4.0 report none.
nodes=$(field '.nodes[] | select(.lastHeartbeat != null and now - (.lastHeartbeat[:19] + "Z" | fromdate) < 60)
  | "\(.programVersion // "0.3.0-or-older") node \(.nodeId)"')
[ -n "$nodes" ] || exit 0
servers=$nodes$'\n'$(field '"\(.programVersion // "0.3.0-or-older") the control plane"')

# A gateway without a route responds with 503, and names its version too.
response=''
[ -z "${BATON_GATEWAY_URL-}" ] || request '' GET "$BATON_GATEWAY_URL/health" || true
servers+=$'\n'$(field 'select(.gatewayId) | "\(.programVersion // "0.3.0-or-older") the gateway"' 2>/dev/null || true)

old=$(jq -Rrn --arg previous "$previous" 'def number: [scan("[0-9]+") | tonumber];
  [inputs | capture("(?<version>\\S+) (?<name>[^\r]+)") | select((.version | number) < ($previous | number))
    | "\(.name) runs \(.version | gsub("-"; " "))"] | join(", ")' <<<"$servers" | tr -d '\r')
[ -z "$old" ] || fail "This is Baton $current, which runs only beside $previous or later, but $old. No server was changed.
Upgrade one release at a time, or with a stop, as docs/operate/upgrade.md describes. For a stop, run this, wait a minute, and run azd up:
  kubectl --context ${AZURE_AKS_CLUSTER_NAME-} --namespace baton scale statefulset/node --replicas 0"
