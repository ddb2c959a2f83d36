#!/usr/bin/env bash
# Runs before provisioning, which writes the secrets and the CA's key from azd's environment into the Key Vault. Fills in those that the
# environment lacks: from the vault if the cluster exists, and generated only if it never had them. Stops rather than lock anybody out,
# or replace a value in the vault by an older one.
source "$(dirname "$0")/group.sh"
source "$(dirname "$0")/versions.sh"

list_resources
vault_id=$(resource kv-baton-)

# Both are created after all secrets. Without them, the first provisioning has not finished.
hosts=$(resource aks-baton-)$(resource cae-baton-)

# Up to 0.4.0, azd generated the secrets into its configuration. This fails if it has none, as in a folder from another machine.
configured=$(azd env config get infra.parameters --output json 2>/dev/null) || configured='{}'
configured_secret() { printf '%s' "$configured" | jq -j ".$1Secret | strings"; }

unreadable='' values=''
access_advice="Get the role Key Vault Secrets User on ${vault_id##*/}. For a private cluster, run azd inside its network."

check_environment() {
  local cluster_id
  cluster_id=$(resource kv-baton- '.tags["baton-cluster"]')

  # Provisioning leaves the first in the folder, 0.2.0 left the second, and "azd env refresh" sets the third.
  if [ -n "$hosts" ] && [ -z "${BATON_TLS_NODE_CERTIFICATE-}$(configured_secret cluster)${BATON_NODE_POOL-}" ]; then
    fail "The cluster exists, but this environment lacks its settings, which would return to their defaults. Run: azd env refresh
If the last provisioning failed or was by an older version, that is not enough. Then copy .azure from the machine that ran it, or set
each setting by hand, and last BATON_NODE_POOL, which is \"nodes\" unless you replaced the pool."
  fi
  [ -z "$cluster_id" ] || [ "$cluster_id" = "${BATON_CLUSTER_ID:-a}" ] ||
    fail "BATON_CLUSTER_ID is ${BATON_CLUSTER_ID:-a}, but ${group##*/} holds cluster $cluster_id. Set it to that, or use a new environment."
}

# read_stored NAME: sets $stored, to nothing if the vault lacks the secret or, with $unreadable, is closed to this machine or user.
read_stored() {
  stored=''
  [ -n "$vault_id" ] && [ -z "$unreadable" ] || return 0
  if vault GET "$1"; then
    stored=$(field .value)
  elif [ "$status" = 0 ] || [ "$status" = 403 ]; then
    unreadable=$failure
  elif [ "$status" != 404 ]; then
    fail "Failed to read $1 from the Key Vault, so nothing was changed: $failure"
  fi
}

# check_may_generate VARIABLE NAME
check_may_generate() {
  [ -z "$unreadable" ] || fail "$1 is not set, and the cluster's Key Vault cannot be read: $unreadable"$'\n'"$access_advice"

  [ -n "$hosts" ] || return 0

  # A vault of 0.2.0 or older never had these two. Later ones also have the secrets that came with them.
  if [[ $2 == gateway-secret || $2 == tls-ca-key ]]; then
    read_stored alternate-gateway-secret
    local later=$stored
    read_stored node-certificate
    [ -n "$later$stored$unreadable" ] || return 0
  fi
  fail "The cluster exists, but neither $1 nor the Key Vault's $2 does. A new value would lock its users out.
Recover the secret, or set the variable."
}

# settle_secret KIND: cluster, replication, client or gateway.
settle_secret() {
  local name=$1-secret kind variable alternate value current older
  kind=$(tr '[:lower:]' '[:upper:]' <<<"$1")
  variable=BATON_CURRENT_${kind}_SECRET alternate=BATON_ALTERNATE_${kind}_SECRET
  read_stored "$name"
  current=$stored older=$(configured_secret "$1")
  value=${!variable:-$current}
  if [ -n "$current" ] && is_unchanged "$variable" "$alternate"; then
    follow_vault "$name" "$variable" "$alternate" "$current"
    return
  fi

  # Equal to its alternate: the second step of a rotation, with the new value set in the configuration as for 0.4.0.
  if [ -n "$older" ] && [[ -z $value || $value == "${!alternate-}" ]]; then
    value=$older
  elif [ -n "$older" ] && [ "$older" != "$value" ]; then
    echo "Ignoring infra.parameters.$1Secret, which differs from $variable. Remove it with: azd env config unset" >&2
  fi

  if [ -z "$value" ]; then
    check_may_generate "$variable" "$name"
    value=$(openssl rand -hex 24)
    [ "$1" != client ] || [ -z "${BATON_PEER_NETWORK_ID-}" ] ||
      echo "This cluster gets its own client secret, so clients that use the first cluster's cannot follow a promotion." >&2
  fi

  # azd puts the value into JSON without escaping it.
  [[ ${#value} -ge 16 && $value != *[\"\\]* ]] || fail "$variable needs 16 characters or more, and no double quote or backslash."
  [ -z "$hosts" ] || [ -z "$current" ] || check_rotation "$name" "$variable" "$alternate" "$value" "$current"
  [ "$value" = "${!variable-}" ] || values+=$(assignment "$variable" "$value")$'\n'
}

# follow_vault NAME VARIABLE ALTERNATE_VARIABLE CURRENT: takes over the steps of a rotation that another machine has made.
follow_vault() {
  read_stored "alternate-$1"
  [ -z "$unreadable" ] || return 0
  [ "${!2-}" != "$4" ] || [ "${!3:-$4}" != "${stored:-$4}" ] || return 0
  [ "$stored" != "$4" ] || stored=''
  echo "Taking $2 and $3 from the Key Vault, where they have changed." >&2
  values+=$(assignment "$2" "$4")$'\n'$(assignment "$3" "$stored")$'\n'
}

# check_rotation NAME VARIABLE ALTERNATE_VARIABLE VALUE CURRENT: what callers send now must stay valid.
check_rotation() {
  [ "$4" = "$5" ] || [ "${!3-}" = "$5" ] ||
    fail "$2 differs from the Key Vault's $1, so provisioning would lock its users out.
If another machine rotated it, run: azd env set $2 \"\". To rotate it here, see docs/operate/security.md."
  read_stored "alternate-$1"
  [ -z "$stored" ] || [ "$stored" = "$5" ] || [ -n "${!3+set}" ] ||
    fail "Another machine is rotating $1. Set $3 to the Key Vault's alternate-$1, or to \"\" to end the rotation."
}

# certificates.sh creates a CA if BATON_TLS_CA is empty, and checks that the key belongs to it otherwise.
settle_ca() {
  read_stored tls-ca-key
  if [ -z "${BATON_TLS_CA-}" ]; then
    [ -n "$hosts" ] || return 0
    [ -z "$stored" ] || fail "The cluster has a CA, but BATON_TLS_CA is not set. Run azd env refresh, or copy it from the function app's
setting Tls__Ca, up to the comma."
    check_may_generate BATON_TLS_CA tls-ca-key
  elif [ -z "${BATON_TLS_CA_KEY-}" ]; then
    [ -z "$stored" ] || values+=$(assignment BATON_TLS_CA_KEY "$stored")$'\n'
  elif [ -n "$hosts" ] && [ -n "$stored" ] && [ "$(public_key "$stored")" != "$(public_key "${BATON_TLS_CA_KEY-}")" ]; then
    [ "$(certified_key "${BATON_TLS_OTHER_CA-}")" = "$(public_key "$stored")" ] ||
      fail "BATON_TLS_CA_KEY differs from the Key Vault's tls-ca-key, so the running nodes would no longer be trusted.
If another machine replaced the CA, run azd env refresh, and set BATON_TLS_CA_KEY to \"\". To replace it here, see
docs/reference/deployment.md."
  fi
}

# certificates.sh replaces the result if it is due, or from another CA.
settle_node_certificate() {
  local own=${BATON_TLS_NODE_CERTIFICATE-} theirs
  [ -n "$own" ] || return 0
  read_stored node-certificate
  theirs=$(printf '%s\n' "$stored" | openssl base64 -A)
  if [[ $(date_of "$theirs" end) > $(date_of "$own" end) ]]; then
    values+=$(assignment BATON_TLS_NODE_CERTIFICATE "$theirs")$'\n'
  fi
}

# With an empty value, the template leaves the vault's certificate alone.
settle_kafka_certificate() {
  local own=${BATON_KAFKA_CERTIFICATE-} keep="To keep the vault's, run: azd env set BATON_KAFKA_CERTIFICATE \"\""
  [ -n "$own" ] || return 0
  read_stored kafka-certificate
  [[ (-n $stored && $stored != "$own") || (-n $unreadable && -n $hosts) ]] || return 0
  [ "${BATON_KAFKA_CERTIFICATE_REPLACES-}" != "$(digest "$stored")" ] || return 0

  if is_unchanged BATON_KAFKA_CERTIFICATE; then
    echo "Keeping the Key Vault's kafka-certificate, and clearing BATON_KAFKA_CERTIFICATE, which was provisioned before." >&2
    values+=$(assignment BATON_KAFKA_CERTIFICATE '')$'\n'
  elif [ -n "$unreadable" ]; then
    fail "BATON_KAFKA_CERTIFICATE may be outdated, and the Key Vault cannot be read: $unreadable"$'\n'"$access_advice"$'\n'"$keep"
  elif ! renews "$own" "$stored"; then
    fail "BATON_KAFKA_CERTIFICATE ($(validity "$own")) does not renew the Key Vault's ($(validity "$stored")).
$keep
To replace it anyway, run: azd env set BATON_KAFKA_CERTIFICATE_REPLACES $(digest "$stored")"
  fi
}

# The registry chooses the password, and azd puts values into JSON without escaping them. So the template reads an escaped copy.
settle_registry_password() {
  local password=${BATON_SCHEMA_REGISTRY_PASSWORD-} escaped
  [[ $password != *[[:cntrl:]]* ]] ||
    fail "BATON_SCHEMA_REGISTRY_PASSWORD has a line break or another control character, which HTTP's basic login forbids. Remove it."
  escaped=$(printf '%s' "$password" | sed 's/\\/\\u005c/g; s/"/\\u0022/g')
  [ "$escaped" = "${BATON_SCHEMA_REGISTRY_PASSWORD_ESCAPED-}" ] ||
    values+=$(assignment BATON_SCHEMA_REGISTRY_PASSWORD_ESCAPED "$escaped")$'\n'
}

validity() {
  local start
  start=$(date_of "$1" start)
  if [ -n "$start" ]; then
    echo "valid from $start to $(date_of "$1" end)"
  else
    echo "no PEM or PFX file in base64"
  fi
}

check_environment
if [ -n "$vault_id" ]; then
  arm GET "$vault_id?api-version=2026-02-01" || fail "Failed to find the cluster's Key Vault, so nothing was changed: $failure"
  vault_url=$(field .properties.vaultUri)
fi

for kind in cluster replication client gateway; do
  settle_secret $kind
done
settle_ca
settle_node_certificate
settle_kafka_certificate
settle_registry_password

# Two cases cannot wait for access: a first provisioning, which assigns the role, and one that repairs a private network from outside.
if [ -n "$unreadable" ]; then
  [[ -z $hosts || (${BATON_PRIVATE_NETWORK-} == true && $unreadable != *ForbiddenByRbac*) ]] ||
    fail "This environment's secrets may be outdated, and the Key Vault cannot be read: $unreadable"$'\n'"$access_advice"
  echo "Provisioning with this environment's secrets, which could not be compared with the vault's: $unreadable" >&2
fi
set_values "$values"
