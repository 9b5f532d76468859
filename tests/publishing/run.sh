#!/usr/bin/env bash
# Runs scripts/release against a real registry and a mock of GitHub, both on loopback. Needs root.
#
# Publishing runs in a network namespace that has no route out.
set -euo pipefail
# shellcheck source=scripts/lib/common.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/../../scripts/lib/common.sh"
show_help "$@"

version=$(source_version)
export GITHUB_REPOSITORY=Example/chatty GITHUB_SERVER_URL=http://github.localhost GITHUB_ACTOR=example GH_TOKEN=token
export CHATTY_REGISTRY=127.0.0.1:5000/example/chatty

if [[ ${1-} != --inside ]]; then
  "$root/scripts/release" build "v$version"
  exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" --inside
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
ip link set lo up
echo '127.0.0.1 localhost api.github.localhost' >hosts
mount --bind hosts /etc/hosts

cat >registry.yaml <<TEXT
version: 0.1
storage: { filesystem: { rootdirectory: $work/registry } }
http: { addr: 127.0.0.1:5000 }
TEXT
mkdir release
docker-registry serve registry.yaml &>registry.log &
python3 "$root/tests/publishing/github.py" release "v$version" &>github.log &
for port in 5000 80; do
  curl --silent --head --retry 30 --retry-delay 1 --retry-connrefused "http://127.0.0.1:$port/" >/dev/null
done

"$root/scripts/release" publish "v$version"

jq --exit-status --arg tag "v$version" '.tag_name == $tag and .draft == false and .path == "/repos/Example/chatty/releases"' \
  release/release.json >/dev/null || die "the release is wrong: $(<release/release.json)"
diff --recursive --exclude release.json "$target/publish" release

# What a user pulls must be what was tested.
buildah=(buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs)
for architecture in amd64 arm64; do
  container=$("${buildah[@]}" from --quiet --pull-always --tls-verify=false --arch "$architecture" "$CHATTY_REGISTRY:$version")
  dpkg-deb --extract "release/chatty-cluster_${version}_$architecture.deb" "$architecture"
  cmp "$architecture/usr/bin/chatty-server" "$("${buildah[@]}" mount "$container")/usr/bin/chatty-server"
  "${buildah[@]}" inspect "$container" | jq --exit-status .Docker.config.Healthcheck.Test >/dev/null ||
    die "the image for $architecture has lost its health check"
done
helm pull --plain-http "oci://$CHATTY_REGISTRY/charts/chatty" --version "$version"
cmp {.,release}/"chatty-$version.tgz"
say 'Everything was published.'
