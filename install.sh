#!/bin/sh
# Installs the command `baton` for this user, from a git repository or from a folder that has one.
set -eu

case "${1-}" in -h | --help)
  echo "usage: install.sh [GIT-URL-OR-FOLDER] [VERSION]"
  echo "Without arguments it installs from the folder that this script is in. VERSION is a commit, a branch or a tag."
  echo "The release 0.5.0 is the commit 28618c5a. docs/operate/upgrade.md lists the commit of each release."
  exit ;;
esac

from=${1:-$(dirname "$0")}
for program in git dotnet; do
  if ! command -v "$program" >/dev/null; then
    echo "'$program' is not on the PATH. You need git and the .NET 10 SDK (https://dot.net)." >&2
    exit 1
  fi
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

# Only from a URL does git take the last commit alone.
[ ! -d "$from" ] || from=file://$(cd "$from" && pwd)
if [ -z "${2-}" ]; then
  git clone --quiet --depth 1 "$from" "$work/source"
else
  # A server does not resolve an abbreviated commit, so this needs the history.
  git clone --quiet --no-checkout "$from" "$work/source"
  if ! commit=$(git -C "$work/source" rev-parse --quiet --verify "origin/$2^{commit}" ||
    git -C "$work/source" rev-parse --quiet --verify "$2^{commit}"); then
    echo "'$2' is not a commit, a branch or a tag of the repository. docs/operate/upgrade.md lists the commit of each release." >&2
    exit 1
  fi
  git -C "$work/source" checkout --quiet --detach "$commit"
fi

# In there no settings of the folder that the user is in apply.
cd "$work/source"
echo "Building baton. This takes a minute or two…"
dotnet pack src/Cli --output "$work/package" --verbosity quiet -consoleLoggerParameters:ErrorsOnly

# One of the same version would stay as it is.
dotnet tool uninstall --global Baton.Cli >/dev/null 2>&1 || true
dotnet tool install --global --source "$work/package" Baton.Cli
