#!/usr/bin/env bash
# Runs before provisioning and before deploying, and refuses values that Azure would refuse only halfway, or not at all.
source "$(dirname "$0")/requests.sh"

# expect VARIABLE PATTERN ADVICE: an empty value stands for the default.
expect() { [[ -z ${!1-} || ${!1} =~ ^($2)$ ]] || fail "$1 is ${!1}. $3"; }

email='[^][:space:]@,;<>"\\]+@[[:alnum:]-]+(\.[[:alnum:]-]+)+'
host='[[:alnum:]][[:alnum:]._-]*'
byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'

# azd puts the value into JSON without escaping it. infra/tags.bicep checks the rest, also for the witness.
expect BATON_TAGS '[^"\\]*' "Write name=value;name=value, without double quotes or backslashes."
expect BATON_ALERT_EMAIL "$email( *, *$email)*" "Give e-mail addresses, separated by commas."
expect BATON_NODES '[1-9][0-9]*' "Give a number from 1."
expect BATON_HELD_NODES '0|1' "Give 1 to keep node-0 on its version, or 0."
expect BATON_PURGE_PROTECTION 'true|false' "Give true or false."
expect BATON_SECRET_EXPIRY_DAYS '0|[1-9][0-9]{0,2}' "Give 1 to 999 days, or 0 for no expiry."
expect BATON_NETWORK "$byte" "Give a number from 0 to 255. The cluster's network is 10.NUMBER.0.0/16."
expect BATON_SERVICE_CIDR "($byte\.){3}0/(1[3-9]|2[0-4])" "Give an unused range from /13 to /24, such as 172.16.0.0/16."
expect BATON_OUTBOUND_TYPE 'loadBalancer|userDefinedRouting|userAssignedNATGateway' \
  "Give loadBalancer, userDefinedRouting or userAssignedNATGateway."
expect BATON_KAFKA_HOST "$host" "Give a DNS name without scheme or port, such as kafka-a.example.com."
expect BATON_KAFKA_PAIR_HOST "$host" "Give a DNS name without scheme or port, such as kafka.example.com."
expect BATON_ALLOW_RELEASED_PROGRAMS false \
  "That setting was removed: programs no longer log in with the function key alone. Run: azd env set BATON_ALLOW_RELEASED_PROGRAMS false"
expect BATON_PAIRED 'true|false' "Give true if this cluster is one of a pair, or false."

# Git Bash takes an argument that begins with a slash for a file, so azd stores C:/Program Files/Git/subscriptions/...
for name in BATON_{PEER_NETWORK,WITNESS,ALERT_ACTION_GROUP}_ID BATON_{NODE,GATEWAY,CONTROL_PLANE,ENDPOINT}_SUBNET_ID BATON_DNS_ZONES; do
  [[ ${!name-} != [A-Za-z]:* ]] || fail "$name is ${!name}. Git Bash has turned that resource id into a Windows path. Run:
export MSYS2_ARG_CONV_EXCL='/subscriptions/;/CN='
azd env set $name /subscriptions/..."
done

if [ -n "${BATON_KAFKA_PAIR_HOST-}" ]; then
  [ -n "${BATON_KAFKA_HOST-}" ] ||
    fail "BATON_KAFKA_PAIR_HOST is ${BATON_KAFKA_PAIR_HOST-}, but BATON_KAFKA_HOST is not set. Set that to this cluster's own name."
  (shopt -s nocasematch && [[ ${BATON_KAFKA_PAIR_HOST-} != "${BATON_KAFKA_HOST-}" ]]) ||
    fail "BATON_KAFKA_PAIR_HOST is ${BATON_KAFKA_PAIR_HOST-}, and so is BATON_KAFKA_HOST. That one must always lead to this cluster." \
      "Give the pair another name."
fi

if [ "${BATON_HELD_NODES-}" = 1 ]; then
  [ -n "${AZURE_AKS_CLUSTER_NAME-}" ] || fail "BATON_HELD_NODES is 1, but this environment has no cluster to upgrade. Set it to 0."
  [ "${BATON_NODES-}" != 1 ] || fail "BATON_HELD_NODES is 1, and so is BATON_NODES. No node would be upgraded. Set it to 0."
  for name in BATON_ALTERNATE_{CLUSTER,REPLICATION,CLIENT,GATEWAY}_SECRET BATON_TLS_OTHER_CA; do
    [ -z "${!name-}" ] || fail "BATON_HELD_NODES is 1, and $name is set. The held node does not restart, so the rotation would" \
      "lock it out. Rotate before or after the upgrade."
  done
fi
