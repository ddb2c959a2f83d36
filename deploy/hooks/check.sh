#!/usr/bin/env bash
# Runs at the end of "azd up" and "azd deploy", and fails them unless messages can be written and read through the gateway,
# and the control plane's queue functions and Durable run.
source "$(dirname "$0")/probe.sh"

topic=baton-deployment-check

gateway() { request "Authorization: Bearer $secret" "$1" "$BATON_GATEWAY_URL/$2" "${3-}"; }

# apply FIELDS: one metadata command on the topic.
apply() { gateway POST metadata/commands "{\"commands\": [{\"name\": \"$topic\", $1}]}"; }

rejected_as() { [ "$status" = 409 ] && [ "$(field .code)" = "$1" ]; }

# A partition for each node, so that the check reaches all that lead. An interrupted run may have left the topic.
round_trip() {
  apply "\"type\": \"CreateTopic\", \"partitions\": $BATON_NODES" || rejected_as Conflict || return
  gateway GET "metadata/topics/$topic" || return
  local channel payload
  for channel in $(field '.topic.partitions[].channel'); do
    payload=$(jq -nj --arg text "$channel $(date +%s) $RANDOM" '$text | @base64')
    gateway POST "channels/$channel/messages" "{\"messages\": [{\"payload\": \"$payload\"}]}" || return
    gateway GET "channels/$channel/messages?from=$(field .firstLsn)&max=1" || return
    failure="$channel returned another message than was written: $response"
    [ "$(field '.messages[0].payload')" = "$payload" ] || return
  done
  [ -n "${channel-}" ] || { failure="$topic has no partitions: $response" && return 1; }
  apply '"type": "DeleteTopic"' || return
  result="wrote and read a message in each partition of $topic"
}

read_only() {
  gateway GET 'metadata/topics?max=1' || return
  local name
  name=$(field '.topics[0].name // empty')
  result="read the metadata, which has no topic"
  if [ -n "$name" ]; then
    gateway GET "metadata/topics/$name" || return

    # 416: retention has deleted the start of the log.
    gateway GET "channels/$(field '.topic.partitions[0].channel')/messages?max=1" || [ "$status" = 416 ] || return
    result="read topic $name"
  fi
  result+=". This cluster is not the primary, so no write was checked"
}

check() { round_trip || { rejected_as ReplicateViolation && read_only; }; }

# A gateway without the client secret takes only a token, which the person who deploys may not have.
if [ "${BATON_ACCEPT_CLIENT_SECRET:-true}" = true ]; then
  read_secret client-secret
elif [ -n "${BATON_TOKEN-}" ]; then
  secret=${BATON_TOKEN-}
else
  secret=''
  check() { gateway GET health && result="the gateway has a route. No write was checked: set BATON_TOKEN to a superuser's token for that"; }
fi
retry "write and read through $BATON_GATEWAY_URL" check
reset_deadline
read_secret function-key
retry "probe the control plane" probe "$secret"
echo "The cluster works: $result."
echo "Both queue functions and an orchestration handled a probe."
[ -n "${BATON_ALERT_EMAIL-}${BATON_ALERT_ACTION_GROUP_ID-}" ] || echo "To get alerts, set BATON_ALERT_EMAIL, and run azd provision."
[ "${BATON_HELD_NODES-}" != 1 ] || echo "node-0 keeps its version and settings. To finish, set BATON_HELD_NODES to 0, and run azd up."
