# Shared by the scripts that measure chatty beside another server. Source this file after common.sh.
# shellcheck shell=bash disable=SC2154  # common.sh sets the variables

load=$target/load/release/load
# The processes of the running servers.
pids=()

# Builds chatty, and creates the folder $work, which is removed on exit. It is in `target` because /tmp may be in
# memory, and the servers should sync to a real disk.
prepare_chatty() {
  need jq jq 'summarises the results' && need pgrep procps "finds the servers' processes" || exit 1
  build_programs
  ulimit -n "$(ulimit -Hn)"
  work=$(mktemp -d "$target/${0##*/}.XXXXXX")
  trap 'stop_servers; rm -rf "$work"' EXIT
}

# The same, and builds the load generator.
prepare() { # [CARGO OPTION…]
  prepare_chatty
  need_rust
  cargo build --quiet --release --locked --manifest-path "$root/tools/load/Cargo.toml" --target-dir "$target/load" "$@"
}

# Unpacks packages from this machine's apt sources. Installing them would need root and start services.
unpack() ( # FOLDER PACKAGE…
  say "downloading the package $2"
  rm -rf "$1" && mkdir -p "$1" && cd "$1" && apt-get download -qq "${@:2}" || exit
  for package in *.deb; do dpkg-deb -x "$package" . && rm "$package" || exit; done
)

# The process IDs of the servers and their children.
server_processes() {
  local pid
  for pid in "${pids[@]}"; do
    echo "$pid"
    pgrep -P "$pid" || true
  done
}

stop_servers() {
  if ((${#pids[@]} > 0)); then
    # shellcheck disable=SC2046  # several processes
    kill -KILL $(server_processes) || true
    wait "${pids[@]}" || true
  fi 2>/dev/null
  pids=()
}

# Starts three servers without flood limits, like the other side's. Server N, from 1 to 3, has the port 7439 + N, and
# 7449 + N for IRC if that is requested.
start_chatty() { # FOLDER [irc]
  local n config
  "$programs/chatty-server" init --dir "$1/cluster" --base-port 7440 >"$1/init.log" 2>&1
  for n in 1 2 3; do
    config=$1/cluster/servers/s$n/server.toml
    sed -i 's/^\[limits\]$/&\nsession_rate = 1000000\nroom_rate = 1000000/' "$config"
    [[ ${2-} != irc ]] || printf '\n[irc]\nlisten = "127.0.0.1:%d"\n' $((7449 + n)) >>"$config"
    "$programs/chatty-server" run --config "$config" >"$1/s$n.log" 2>&1 &
    pids+=($!)
  done
  # They are running, so this only waits until they are linked.
  "$programs/chatty-server" up --dir "$1/cluster" >/dev/null 2>&1
}

# Runs `chatty bench` on those servers. Like the other generators, it leaves a sender's own copy out of the deliveries.
bench_chatty() { # FOLDER ROOMS MEMBERS SENDERS OPTION…
  XDG_STATE_HOME=$1/state "$programs/chatty" --cluster "$1/cluster" bench --json --threads 2 --warmup 1 \
    --clients $(($2 * $3)) --rooms "$2" --members "$3" --senders $(($2 * $4)) "${@:5}" |
    jq -c '(.delivered_per_s * (.members - 1) / .members) as $deliveries
      | {sends: .acknowledged_per_s, $deliveries, p50: .other_server.p50_ms, p99: .other_server.p99_ms,
         cpu: (([.servers[].cpu_s] | add) * 1e6 / $deliveries / .seconds)}'
}

# Runs the load generator against the ports 7450 to 7452, and prints its result. A run that loses a message or a
# connection is an error. Notes alone, such as JetStream's retries after a timeout, are not.
run_load() { # OPTION…
  local result
  result=$("$load" --servers 127.0.0.1:7450,127.0.0.1:7451,127.0.0.1:7452 --pids "${pids[0]},${pids[1]},${pids[2]}" "$@") ||
    die 'the load generator failed'
  jq -e '.disconnects + .lost + .duplicated + .reordered == 0' <<<"$result" >/dev/null ||
    die "this run is not a valid measurement: $result"
  echo "$result"
}
