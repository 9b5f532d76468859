#!/usr/bin/env bash
# Records a release, or a sample of a data format, for the compatibility tests: see --help.
set -euo pipefail

usage() {
  cat <<'TEXT'
Records a release, or a sample of a data format, in tests/compatibility/recordings. The tests in tests/system/project/compatibility.rs
check today's programs against these recordings.

usage: tests/compatibility/record.sh --release COMMIT /FOLDER
       tests/compatibility/record.sh --format N /FOLDER
       tests/compatibility/record.sh --scenario NAME /FOLDER

/FOLDER holds the programs chatty and chatty-server. They play a scenario from tests/compatibility/scenarios on three servers,
which produces two files:

  SCENARIO.tar.gz   the servers' data folders, the users' accounts, a backup, and any outbox
  SCENARIO.jsonl    queries, with the objects that they printed or the reason why they were refused

--release writes to tests/compatibility/recordings/COMMIT: the scenarios `data`, `roster` and `extras`, the scenario `format-N`
of each format that the commit knows, and the HTTP API as openapi.json and http.jsonl. Together, the scenarios must
store every kind of register. Add the release to `Release` in tests/src/released.rs.

--format writes only the scenario `format-N`, to tests/compatibility/recordings. For a new format, add a function
scenario_format_N to tests/compatibility/scenarios/scenarios.sh, and a test that opens `ReleaseFixture::unreleased("format-N")`.

--scenario does the same for any other scenario.

--release also updates obeys.txt and numbers.txt in tests/compatibility/recordings: the newest released server version, its
registers, and its requests and updates.
Run this on the architecture that the tests run on. It takes a few minutes, in a network namespace of its own. It
needs curl, ip, jq, node, oathtool, openssl, python3, and aiosmtpd in target/tools.
TEXT
}

if [[ ${1-} == --help ]]; then
  usage
  exit
fi
if [[ $# != 3 || ! $1 =~ ^--(release|format|scenario)$ || $3 != /* || ! -x $3/chatty || ! -x $3/chatty-server ]]; then
  usage >&2
  exit 2
fi

# Link previews need a site at a public address. In a namespace without a route out, that can be a local one.
if [[ ${CHATTY_RECORDING_PID-} != "$$" ]]; then
  CHATTY_RECORDING_PID=$$ exec unshare --user --map-root-user --net "$BASH" "$0" "$@"
fi
ip link set lo up
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY

tests=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
recordings=$tests/compatibility/recordings
work=$(mktemp -d)
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; stop_background || true; rm -rf "$work"' EXIT
pids=()
mkdir "$work/programs"
export CHATTY_BUILT=$work/programs # for scripts/cluster
mkfifo "$work/lines"
strip -o "$work/programs/chatty" "$3/chatty"
strip -o "$work/programs/chatty-server" "$3/chatty-server"

# shellcheck source=tests/compatibility/scenarios/helpers.sh
source "$tests/compatibility/scenarios/helpers.sh"
# shellcheck source=tests/compatibility/scenarios/http.sh
source "$tests/compatibility/scenarios/http.sh"
# shellcheck source=tests/compatibility/scenarios/scenarios.sh
source "$tests/compatibility/scenarios/scenarios.sh"
# shellcheck source=tests/compatibility/scenarios/extras.sh
source "$tests/compatibility/scenarios/extras.sh"

pack() { # FOLDER
  tar --sparse --sort=name --owner=0 --group=0 --numeric-owner -C "$1" -c .
}

# Creates three stopped servers with `new` and `join`, and a client.toml that names them.
create_with_roster() {
  local i first=cluster/servers/s1 url
  server new 127.0.0.1:7900 --dir "$first"
  url=$("$work/programs/chatty-server" url --dir "$first")
  {
    grep '^cluster =' "$first/data/identity.toml"
    printf 'authority = "%s"\n' "${url#*#}"
    printf '\n[[servers]]\nname = "s%s"\naddr = "127.0.0.1:%s"\n' 1 7900 2 7901 3 7902
  } >cluster/client.toml
  for i in 2 3; do
    "$work/programs/chatty-server" invite --dir "$first" |
      server join --address "127.0.0.1:$((7899 + i))" --dir "cluster/servers/s$i"
  done
  stop_background
}

start_all() {
  local i
  for i in 1 2 3; do start "$i"; done
  wait_converged
}

has_scenario() { declare -F "scenario_${1/-/_}" >/dev/null; }

record() { # SCENARIO FOLDER
  mkdir -p "$work/$1" "$2"
  cd "$work/$1"
  export XDG_STATE_HOME=$PWD/state
  at=()
  if [[ $1 == roster ]]; then create_with_roster; else server init --dir cluster --servers 3 --base-port 7900; fi
  start_all
  "scenario_${1/-/_}"
  rm -f cluster/servers/*/data/control.sock cluster/servers/*/log
  # The quick tests must not need xz.
  pack . | gzip -9n >"$2/$1.tar.gz"
  mv "$work/queries.jsonl" "$2/$1.jsonl"
}

if [[ $1 == --scenario ]]; then
  record "$2" "$recordings"
  exit
fi
if [[ $1 == --format ]]; then
  if ! has_scenario "format-$2"; then
    echo "there is no scenario for format $2: add a function scenario_format_$2 to tests/compatibility/scenarios/scenarios.sh" >&2
    exit 2
  fi
  record "format-$2" "$recordings"
  exit
fi

release=$2
# Prints what matches in the release's crates, in whichever file it is. Fails if nothing does.
declared() { git -C "$tests" grep -hoE "$1" "$release" -- ':/crates/*.rs'; }
version=$(declared '^pub const SERVER_MINOR: u16 = [0-9]+' | sed 's/.* //')
features=$(declared '^    [A-Z_]+ = [0-9]+ since [0-9]+' | sed 's/^ *//')

record data "$recordings/$release"
for ((format = 1; format <= version; format++)); do
  if has_scenario "format-$format"; then record "format-$format" "$recordings/$release"; fi
done
record extras "$recordings/$release"
mv "$work/extras-http.jsonl" "$recordings/$release"
record roster "$recordings/$release"
start_all
http GET /api/v1/openapi.json | jq -c '.response.body | fromjson' >"$recordings/$release/openapi.json"
http_requests >"$recordings/$release/http.jsonl"
stop_all

if ((version >= $(sed -n 's/^SERVER_MINOR = //p' "$recordings/obeys.txt"))); then
  printf 'SERVER_MINOR = %s\n%s\n' "$version" "$features" >"$recordings/obeys.txt"
  # Releases up to 0.3.0 lack this page.
  if page=$(git -C "$tests" show "$release:docs/reference/features.md" 2>/dev/null); then
    awk -F '[|` ]+' '/^## / { kind = tolower($2); sub(/s$/, "", kind) } /^\| [0-9]/ { print kind, $2, $3 }' \
      <<<"$page" >"$recordings/numbers.txt"
  fi
fi
