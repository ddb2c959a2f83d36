#!/usr/bin/env bash
# Runs after provisioning. Records digests of what went into the Key Vault, so that secrets.sh can tell an edit from an outdated copy.
source "$(dirname "$0")/requests.sh"
source "$(dirname "$0")/versions.sh"

digests=$(digest_of BATON_KAFKA_CERTIFICATE)
for kind in CLUSTER REPLICATION CLIENT GATEWAY; do
  digests+=" $(digest_of "BATON_CURRENT_${kind}_SECRET" "BATON_ALTERNATE_${kind}_SECRET")"
done
set_values "$(assignment BATON_PROVISIONED_DIGESTS "$digests")
$(assignment BATON_KAFKA_CERTIFICATE_REPLACES '')"
