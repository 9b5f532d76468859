#!/usr/bin/env bash
# Runs Debian's Alertmanager with these arguments, without its cluster port. It reads its templates from /usr/share, so
# a package that is only unpacked runs in a mount namespace that has its own files there.
set -euo pipefail
program=$(command -v prometheus-alertmanager) || {
  echo 'prometheus-alertmanager is missing; scripts/check provides it' >&2
  exit 1
}
run=("$program" --cluster.listen-address= "$@")
[[ ! -e /usr/share/prometheus/alertmanager/default.tmpl ]] || exec "${run[@]}"
namespaces=(--mount)
(($(id -u) == 0)) || namespaces+=(--map-root-user)
# shellcheck disable=SC2016  # the inner shell expands them
exec unshare "${namespaces[@]}" sh -c 'mount --bind "$0" /usr/share && exec "$@"' "${program%/bin/*}/share" "${run[@]}"
