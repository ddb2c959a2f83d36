#!/bin/bash
# Makes the data of the newest release, with the programs of its commit: see README.md.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
commit=${1:?usage: tests/ReleasedData/make.sh COMMIT}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mkdir "$work/checkout"
git -C "$(git -C "$here" rev-parse --show-toplevel)" archive "$commit" | tar -x -C "$work/checkout"
copy=$work/checkout/tests/ReleasedData
rm -rf "$copy/Writer" "$copy/Shared"
cp -r "$here/Writer" "$here/Shared" "$copy"
dotnet run --project "$copy/Writer" -p:RunAnalyzers=false -- "$commit" "$work/data"

# Azurite stores the path of each database in it, and does not read it back.
perl -pi -e 's|^\{"filename":"[^"]*/|{"filename":"|' $(find "$work/data/clusters" -path '*/azurite/*.json')
if grep -rlF --exclude-dir=logs "$work" "$work/data"; then
  echo "These files contain a path of this machine." >&2
  exit 1
fi

# Logs are for people, and the lock is of the process that had the folder.
mkdir -p "$here/$commit"
tar -C "$work/data/clusters" --exclude=./logs --exclude=./lock --exclude=./witness/lock --exclude=debug.log \
  --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n >"$here/$commit/clusters.tar.gz"
cp "$work/data/clusters.json" "$here/$commit/clusters.json"
ls -l "$here/$commit"
