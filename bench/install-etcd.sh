#!/bin/sh
# Gets etcd for `bench -- failover`, which measures it beside Baton: from Debian's or Ubuntu's archive, or from conda-forge.
# Nothing is installed on the machine and no server is started. The program goes into a folder: the first argument, or the one below.
set -eu

folder=${1:-${XDG_CACHE_HOME:-$HOME/.cache}/baton-bench/etcd}

found() {
  "$1" --version | head -n 1
  echo "dotnet run -c Release --project bench/Baton.Bench -- failover --only partitions --etcd $1"
  exit 0
}

if program=$(command -v etcd); then
  found "$program"
fi
for program in "$folder/usr/bin/etcd" "$folder/bin/etcd"; do
  if [ -x "$program" ]; then
    found "$program"
  fi
done

mkdir -p "$folder"
if command -v apt-get > /dev/null && [ -n "$(apt-cache madison etcd-server 2> /dev/null)" ]; then
  package=$(mktemp -d)
  trap 'rm -rf "$package"' EXIT
  chmod 755 "$package"
  (cd "$package" && apt-get download etcd-server)
  dpkg-deb --extract "$package"/etcd-server_*.deb "$folder"
  found "$folder/usr/bin/etcd"
fi
if command -v micromamba > /dev/null; then
  micromamba create --yes --quiet --prefix "$folder" --channel conda-forge etcd
  found "$folder/bin/etcd"
fi

echo "Neither apt-get nor micromamba has etcd here. Where there is apt-get, 'apt-get update' may help." >&2
exit 1
