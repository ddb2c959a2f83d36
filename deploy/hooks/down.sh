#!/usr/bin/env bash
# Runs before "azd down", and with --restore after it, so that "azd up" rebuilds the same cluster. The settings and the CA are outputs,
# because "azd env refresh" restores only those. But "azd down" deletes every output from the environment.
source "$(dirname "$0")/requests.sh"
source "$(dirname "$0")/versions.sh"

if [ "${1-}" = --restore ]; then
  kept=$(printf '%s' "${BATON_KEPT_VALUES-}" | jq -Rj @base64d)
  [ -z "$kept" ] || set_values "$kept"$'\n'"$(assignment BATON_KEPT_VALUES '')"
  exit 0
fi

# If the lock cannot be read, Azure still enforces it.
lock=${BATON_STORAGE_ID-}/providers/Microsoft.Authorization/locks/baton-data
if [ -n "${BATON_STORAGE_ID-}" ] && arm GET "$lock?api-version=2020-05-01"; then
  fail "The storage account is locked, so nothing was deleted. To delete the cluster with its data, first run: az lock delete --ids $lock"
fi

kept=''
keep() { kept+=$(assignment "$1" "$2")$'\n'; }

# has_secret NAME: sets $stored. An environment from "azd env refresh" has no secrets, and a copied one may have outdated ones.
has_secret() {
  [ -n "${BATON_KEY_VAULT_URL-}" ] && [ -z "${unreadable-}" ] || return 1
  if vault GET "$1"; then
    stored=$(field .value)
    return
  elif [ "$status" != 404 ]; then
    unreadable=$failure
    echo "A rebuilt cluster gets only the secrets that this environment has, because the Key Vault cannot be read: $failure" >&2
  fi
  return 1
}

infra=$(dirname "$0")/../../infra
while read -r keyword name _; do
  case $name in
    # These describe the resources that are deleted.
    BATON_CONNECTED_WITNESS_ID | BATON_CONTROL_PLANE_URL | BATON_NETWORK_ID | BATON_PACKED_SETTINGS | BATON_PEERED_NETWORK_ID) ;;
    BATON_*)
      if [ "$keyword" = output ] && [ -n "${!name+set}" ] && grep -qF "{$name=" "$infra/main.parameters.json"; then
        keep "$name" "${!name}"
      fi
      ;;
  esac
done <"$infra/main.bicep"

for kind in CLUSTER REPLICATION CLIENT GATEWAY; do
  name=$(tr '[:upper:]' '[:lower:]' <<<$kind)-secret
  has_secret "$name" || continue
  current=$stored
  keep "BATON_CURRENT_${kind}_SECRET" "$current"
  has_secret "alternate-$name" || continue
  [ "$stored" != "$current" ] || stored=''
  keep "BATON_ALTERNATE_${kind}_SECRET" "$stored"
done
if has_secret tls-ca-key && [[ -z ${BATON_TLS_CA_KEY-} || $(public_key "$stored") == "$(certified_key "${BATON_TLS_CA-}")" ]]; then
  keep BATON_TLS_CA_KEY "$stored"
fi
if has_secret kafka-certificate && { is_unchanged BATON_KAFKA_CERTIFICATE || ! renews "${BATON_KAFKA_CERTIFICATE-}" "$stored"; }; then
  keep BATON_KAFKA_CERTIFICATE "$stored"
fi
if [ -z "${BATON_SCHEMA_REGISTRY_PASSWORD-}" ] && has_secret schema-password; then
  keep BATON_SCHEMA_REGISTRY_PASSWORD "$stored"
fi

# Nothing else changes yet: azd asks for confirmation only after this hook.
set_values "$(assignment BATON_KEPT_VALUES "$(printf '%s' "$kept" | jq -Rsj @base64)")"
