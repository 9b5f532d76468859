# Shared by the benchmarks of one server. Source this file after common.sh. It creates the server in a temporary folder,
# on port 7480 and without flood limits.
# shellcheck shell=bash disable=SC2154  # common.sh sets the variables

work=$(mktemp -d)
export XDG_STATE_HOME=$work/state
cluster=$work/cluster
config=$cluster/servers/s1/server.toml
pid=
chatty() { "$programs/chatty" --cluster "$cluster" "$@"; }
stop() {
  [[ -z $pid ]] || { kill "$pid" && wait "$pid"; }
  pid=
}
start() {
  rm -f "$work/log"
  "$programs/chatty-server" run --config "$config" &>"$work/log" &
  pid=$!
  until grep -qs 'listens on' "$work/log"; do
    kill -0 "$pid" 2>/dev/null || die "the server did not start: $(tail -n 3 "$work/log")"
    sleep 0.01
  done
}
trap 'stop || true; rm -rf "$work"' EXIT

# The resident memory in KiB, once the server uses under 5 % of a core, or after a minute.
idle_memory() {
  local before after
  for _ in {1..60}; do
    before=$(awk '{ print $14 + $15 }' "/proc/$pid/stat")
    sleep 1
    after=$(awk '{ print $14 + $15 }' "/proc/$pid/stat")
    ((after - before >= 5)) || break
  done
  awk '/^VmRSS/ { print $2 }' "/proc/$pid/status"
}

"$programs/chatty-server" init --dir "$cluster" --servers 1 --base-port 7480 &>/dev/null
sed -i -E 's/^# (session_rate|room_rate) = .*/\1 = 1000000/' "$config"
