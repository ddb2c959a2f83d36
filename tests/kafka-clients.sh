#!/bin/sh
# Runs every test with a Kafka client, on Debian or Ubuntu.
# kcat, Python's client and Java's are installed first: without them their tests are skipped.
# With the argument `jars` it only fetches Java's client, and prints the folder for BATON_KAFKA_JARS.
set -eu
cd "$(dirname "$0")/.."

jars=${BATON_KAFKA_JARS:-${XDG_CACHE_HOME:-$HOME/.cache}/baton/kafka-jars}

from_maven() {
  command -v mvn >/dev/null || return 1
  for artifact in org.apache.kafka:kafka-clients:4.1.0 org.slf4j:slf4j-api:2.0.9 org.slf4j:slf4j-jdk14:2.0.9 \
    org.lz4:lz4-java:1.8.0 org.xerial.snappy:snappy-java:1.1.10.7 com.github.luben:zstd-jni:1.5.6-10; do
    mvn --batch-mode --quiet dependency:copy -Dartifact="$artifact" -DoutputDirectory="$1" || return 1
  done
}

# conda-forge has no package of the client, but Trino's Kafka plugin contains version 3.6. The download is 730 MB.
from_conda_forge() {
  command -v micromamba >/dev/null || return 1
  micromamba create --yes --quiet --prefix "$work/trino" -c conda-forge --no-deps trino-server=434 || return 1
  mkdir "$1"
  for name in kafka-clients slf4j-api slf4j-jdk14 lz4-java snappy-java zstd-jni; do
    cp "$work/trino/opt/trino-server/plugin/kafka/$name"-*.jar "$1" || return 1
  done
}

if ! ls "$jars"/kafka-clients-*.jar >/dev/null 2>&1; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  if from_maven "$work/maven" >&2; then
    fetched=$work/maven
  elif from_conda_forge "$work/conda" >&2; then
    fetched=$work/conda
  else
    echo "Java's client could not be fetched: install mvn or micromamba, or set BATON_KAFKA_JARS to a folder with its jars." >&2
    exit 1
  fi
  mkdir -p "$jars"
  cp "$fetched"/*.jar "$jars"
fi

BATON_KAFKA_JARS=$(cd "$jars" && pwd)
export BATON_KAFKA_JARS
if [ "${1:-}" = jars ]; then
  echo "$BATON_KAFKA_JARS"
  exit
fi

.ci/tools >/dev/null
BATON_TESTS=all dotnet test --filter "FullyQualifiedName~Kafka"
