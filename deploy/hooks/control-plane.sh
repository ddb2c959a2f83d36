#!/usr/bin/env bash
# Runs after the function app is deployed: waits until it works, copies its keys into the Key Vault, and probes its triggers.
# A template cannot list the keys reliably. The Functions host creates them, and it starts only once its roles apply.
source "$(dirname "$0")/probe.sh"

app=$BATON_CONTROL_PLANE_ID
version=api-version=2024-04-01
export key_name=${BATON_FUNCTION_KEY_NAME:-default}

is_healthy() {
  request '' GET "$BATON_CONTROL_PLANE_URL/api/health" && return
  local reason=$failure

  # The platform caches a Key Vault reference that it failed to resolve for up to a day.
  arm POST "$app/config/configreferences/appsettings/refresh?$version" || reason+="; $failure"
  failure=$reason
  return 1
}

has_keys() {
  arm POST "$app/host/default/listkeys?$version" || return
  [ "$(field '.functionKeys[env.key_name] != null and .masterKey != null')" != true ] || return 0

  # Without a value, the host generates the key.
  arm PUT "$app/host/default/functionkeys/$key_name?$version" "$(jq -njc '{properties: {name: env.key_name}}')" || return
  failure="the host does not list its master key and the key $key_name"
  return 1
}

# store NAME VALUE: with the content type and the expiry of infra/secret.bicep.
store() {
  local body
  body=$(value=$2 jq -njc --argjson days "${BATON_SECRET_EXPIRY_DAYS:-0}" '{value: env.value, contentType: "text/plain"}
    + if $days > 0 then {attributes: {exp: ((now | floor) + $days * 86400 - 3600)}} else {} end')
  retry "write $1 to the Key Vault" put_secret "$1" "$body"
}

# A new role applies after a while, but a policy keeps refusing.
put_secret() {
  vault PUT "$1" "$2" && return
  [[ $response != *ForbiddenByGovernancePolicy* ]] ||
    fail "A policy refuses the secret $1: $failure"$'\n'"If it limits the validity, set BATON_SECRET_EXPIRY_DAYS, and run azd up."
  return 1
}

retry "start the control plane" is_healthy
retry "list the function app's keys" has_keys
function_key=$(field '.functionKeys[env.key_name]')
admin_key=$(field .masterKey)
store function-key "$function_key"

# The file for "baton connect".
read_secret client-secret
client_secret=$secret
read_secret replication-secret
store operator "$(f=$function_key a=$admin_key c=$client_secret r=$secret \
  jq -njc '{functionKey: env.f, adminKey: env.a, clientSecret: env.c, replicationSecret: env.r}')"

# Before any gateway or node is replaced: a node that fails during the rollout needs a failover.
# The wait for the roles may have used up the first deadline.
reset_deadline
retry "probe the control plane" probe "$function_key"
