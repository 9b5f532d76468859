#!/usr/bin/env bash
# Tests one architecture's packages, for scripts/release. Those of another architecture run under qemu-user.
#
# usage: tests/packages.sh VERSION GLIBC MACHINE ARCHIVE DEB IMAGE
#
# GLIBC is the newest version of it that the programs may need. MACHINE is x86_64 or aarch64.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/../scripts/lib/common.sh"
show_help "$@"
(($# == 6)) || usage_error 'it takes six arguments'

version=$1 glibc_max=$2 machine=$3
port=17400
work=$(mktemp -d)
server=''
trap '[[ -z $server ]] || { kill "$server" && wait "$server"; } || true; rm -rf "$work"' EXIT

mkdir "$work"/{archive,image,root}
tar --extract --strip-components=1 --file "$4" --directory "$work/archive"
dpkg-deb --extract "$5" "$work/deb"
tar --extract --file "$6" --directory "$work/image"
tar --extract --file "$work"/image/*.tar --directory "$work/root"
cd "$work"

# The image's programs run with the image's libraries.
if [[ $machine == "$(uname -m)" ]]; then
  runner=("$work"/root/lib*/ld-linux-*.so.?)
  runner=("${runner[0]}" --library-path "$work/root/lib")
else
  need "qemu-$machine" qemu-user "runs $machine programs" || exit 1
  runner=("qemu-$machine" -L "$work/root")
fi

for program in chatty chatty-server; do
  cmp "root/usr/bin/$program" "archive/$program"
  cmp "root/usr/bin/$program" "deb/usr/bin/$program"
  found=$("${runner[@]}" "root/usr/bin/$program" -V)
  [[ $found == "$program $version" ]] || die "the packages for $machine contain $found"
  glibc=$(needed_glibc "root/usr/bin/$program")
  dpkg --compare-versions "$glibc" le "$glibc_max" || die "$program needs glibc $glibc; build it on Debian 12"
done

chatty() { XDG_STATE_HOME=$work/state "${runner[@]}" root/usr/bin/chatty --cluster cluster --nick ann "$@"; }

"${runner[@]}" root/usr/bin/chatty-server init --dir cluster --servers 1 --base-port "$port" &>log || die "$(<log)"
"${runner[@]}" root/usr/bin/chatty-server run --config cluster/servers/s1/server.toml &>log &
server=$!
until=$((SECONDS + 120))
until grep -q 'serving the web app' log; do
  if ! kill -0 "$server" || ((SECONDS > until)); then die "the server for $machine did not start: $(<log)"; fi
  sleep 0.2
done
chatty send lobby "Hello from $machine" >/dev/null
history=$(chatty history lobby)
[[ $history == *"Hello from $machine"* ]] || die "the server for $machine lost a message: $history"
say "The packages for $machine work."
