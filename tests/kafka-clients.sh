#!/bin/sh
# Runs every test with a Kafka client, on Debian or Ubuntu.
# kcat and Python's client are installed first: without them their tests are skipped.
set -eu
cd "$(dirname "$0")/.."

if [ ! -e /usr/bin/kcat ] || [ ! -d /usr/lib/python3/dist-packages/kafka ]; then
  root=$([ "$(id -u)" = 0 ] || echo sudo)
  $root apt-get update
  $root apt-get install --yes --no-install-recommends kcat python3-kafka
fi

BATON_TESTS=all dotnet test --filter "FullyQualifiedName~Kafka"
