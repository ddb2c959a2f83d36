#!/bin/sh
# Installs the command `baton` for this user, from a git repository or from a folder that has one. Or builds the packages for a feed.
set -eu

# Releases have no tags.
releases='0.1.0=b6cc148 0.2.0=cdb49c6 0.3.0=bea6c7c 0.4.0=799176bb 0.5.0=28618c5a 0.6.0=8e89aab5 0.7.0=ef99eb71 0.8.0=54813cd6'
releases="$releases 0.9.0=a4d97aa0 0.10.0=06424340 0.11.0=21ec0913"

case "${1-}" in -h | --help)
  echo "usage: install.sh [--output FOLDER] [GIT-URL-OR-FOLDER] [VERSION]"
  echo "Without arguments it installs from the folder that this script is in. VERSION is a release, a commit, a branch or a tag."
  echo "With --output it installs nothing, and builds the three packages for a NuGet feed into FOLDER."
  echo "Earlier releases and their commits: $releases"
  exit ;;
esac

output=
if [ "${1-}" = --output ] && [ -n "${2-}" ]; then
  mkdir -p "$2"
  output=$(cd "$2" && pwd)
  shift 2
fi
for argument in "$@"; do
  case "$argument" in -*)
    echo "'$argument' is not expected here. Usage: install.sh [--output FOLDER] [GIT-URL-OR-FOLDER] [VERSION]" >&2
    exit 2 ;;
  esac
done

from=${1:-$(dirname "$0")}
for program in git dotnet; do
  if ! command -v "$program" >/dev/null; then
    echo "'$program' is not on the PATH. You need git and the .NET 11 SDK (https://dot.net)." >&2
    exit 1
  fi
done

# Git Bash must translate paths for git and dotnet. Docker's users often switch that off.
unset MSYS_NO_PATHCONV MSYS2_ARG_CONV_EXCL

# Windows deletes no folder that a process is in, and no file that one has open.
work=$(mktemp -d)
trap 'cd / && rm -rf "$work" || echo "Failed to delete $work. Nothing in it is needed." >&2' EXIT
trap 'exit 1' HUP INT TERM

echo "Fetching the source…"

if [ -z "${2-}" ]; then
  # Without --no-local, git copies a folder's whole history.
  git clone --quiet --no-local --depth 1 "$from" "$work/source"
else
  # A server does not resolve an abbreviated commit, so this needs the history.
  git clone --quiet --no-local --no-checkout "$from" "$work/source"
  revision=$2
  current=$(git -C "$work/source" show HEAD:Directory.Build.props 2>/dev/null | sed -n 's|.*<Version>\(.*\)</Version>.*|\1=HEAD|p')
  for release in $current $releases; do
    [ "${release%=*}" != "${2#v}" ] || revision=${release#*=}
  done
  if ! commit=$(git -C "$work/source" rev-parse --quiet --verify "origin/$2^{commit}" ||
    git -C "$work/source" rev-parse --quiet --verify "$2^{commit}" ||
    git -C "$work/source" rev-parse --quiet --verify "$revision^{commit}"); then
    echo "'$2' is not a commit, a branch, a tag or a release of the repository. Releases: $releases $current" >&2
    exit 1
  fi
  git -C "$work/source" checkout --quiet --detach "$commit"
fi

# In there no settings of the folder that the user is in apply.
cd "$work/source"
if [ -n "$output" ]; then
  if [ ! -f src/Package.props ]; then
    echo "This version has no packages for a feed. Give 0.7.0 or later, or leave --output out." >&2
    exit 1
  fi
  echo "Building the packages. This takes a few minutes, and names each project when it is done…"
  dotnet pack --output "$output" --verbosity minimal -nodeReuse:false
  exit
fi

echo "Building baton. This takes a few minutes, and names each project when it is done…"
dotnet pack src/Cli -p:ForThisMachine=true --output "$work/package" --verbosity minimal -nodeReuse:false

# One of the same version would stay as it is.
if dotnet tool list --global Baton.Cli >/dev/null && ! dotnet tool uninstall --global Baton.Cli >/dev/null; then
  echo "Failed to remove the installed version. Stop every baton that is running, and run this again." >&2
  exit 1
fi
dotnet tool install --global --source "$work/package" Baton.Cli
