#!/usr/bin/env bash
# Runs before each command and after provisioning. "azd env refresh" restores only outputs, and a template may have only 64. So further
# settings share the output BATON_PACKED_SETTINGS. BATON_UNPACKED_SETTINGS is the last value of it that this environment has applied.
source "$(dirname "$0")/requests.sh"

packed=${BATON_PACKED_SETTINGS-} seen=${BATON_UNPACKED_SETTINGS-}
values='' replaced=''

# settings PACKED FILTER
settings() { jq -nj --arg packed "$1" "\$packed | @base64d | fromjson | .settings | $2"; }

take() { values+=$(assignment "$1" "$2")$'\n'; }

if [ -n "$packed" ] && [ "$packed" != "$seen" ]; then
  for name in $(settings "$packed" 'keys | join(" ")'); do
    value=$(settings "$packed" ".$name")
    if [ -z "${!name+set}" ] || [ "${1-}" = --provisioned ]; then
      take "$name" "$value"
    elif [ -n "$seen" ] && [ "$value" != "${!name}" ] && [ "$value" != "$(settings "$seen" ".$name")" ]; then
      replaced+="$name was \"${!name}\" here, and is now \"$value\" as in the cluster's last provisioning."$'\n'
      take "$name" "$value"
    fi
  done
  take BATON_UNPACKED_SETTINGS "$packed"
fi
set_values "$values"

# The replaced value may be outdated, or a change that was made after the refresh. Only the operator knows.
[ -z "$replaced" ] || fail "${replaced}Nothing was changed in Azure. Repeat your own changes, if any, and run azd again."
