# shellcheck shell=bash disable=SC2034,SC2154  # the parts of tests/compatibility/record.sh share their variables
# What the scenarios use to run servers and clients, and to record queries.

server() { "$work/programs/chatty-server" "$@" >&2; }
at=() # the server to query, if it matters
as() { # NICK COMMAND…
  "$work/programs/chatty" --cluster cluster --nick "$1" "${at[@]}" --json "${@:2}"
}
start() { # NUMBER
  "$work/programs/chatty-server" run --config "cluster/servers/s$1/server.toml" 2>>"$work/log" &
  pids[$1]=$!
}
stop() { # NUMBER
  kill "${pids[$1]}"
  wait "${pids[$1]}"
  unset "pids[$1]"
}
# Stops the servers that `new` and `join` have left running.
stop_background() { [[ ! -d $work/roster/cluster ]] || "$tests/../scripts/cluster" down --dir "$work/roster/cluster" >&2; }
# Waits until all servers have the same events.
wait_converged() {
  local all
  for _ in {1..100}; do
    all=$(as reader status --strict 2>/dev/null) &&
      [[ $(grep -o '"vector":{[^}]*}' <<<"$all" | sort -u | wc -l) == 1 ]] && break
    sleep 0.1
  done
  as reader verify >/dev/null
}
query_keys() { # NICK COMMAND…
  local words
  words=$(printf ',"%s"' "${@:2}")
  printf '"user":"%s","arguments":[%s]' "$1" "${words:1}"
}
# Runs a query and records its output, without the presence fields.
query() { # NICK COMMAND…
  local objects
  objects=$(as "$@" | sed -E 's/,"here":(true|false)(,"seen":"[^"]*")?//' | paste -sd,)
  printf '{%s,"output":[%s]}\n' "$(query_keys "$@")" "$objects"
}
# Runs a command that must be rejected with this text, and records the rejection.
refused() { # WORDS NICK COMMAND…
  local error
  if error=$(as "${@:2}" 2>&1) || [[ $error != *"$1"* ]]; then
    printf '%s: not refused with "%s": %s\n' "${*:2}" "$1" "$error" >&2
    return 1
  fi
  printf '{%s,"output":[],"refused":"%s"}\n' "$(query_keys "${@:2}")" "$1"
}
# Starts a `send` process for Ann that stores her messages in an outbox.
start_sender() {
  exec {input}<>"$work/lines" # opened for writing too, so it never reaches end of file
  "$work/programs/chatty" --cluster cluster --nick ann --json send lobby --stdin \
    --state ann.outbox <&"$input" >"$work/receipts" &
  sender=$!
}
send_line() { # LINE EXPECTED-OUTPUT
  printf '%s\n' "$1" >&"$input"
  until grep -q "$2" "$work/receipts"; do sleep 0.05; done
}
kill_sender() {
  sleep 0.5 # let the outbox reach the disk
  kill -KILL "$sender"
  wait "$sender" || true
  exec {input}>&-
}

# Sends a message and prints its id.
mid_of() { # NICK ROOM TEXT
  as "$1" send "$2" "$3" | grep -o '"mid":"[^"]*"' | cut -d'"' -f4
}
# Like `as`, but under the given host name, which becomes the device name.
on() { # COMPUTER NICK COMMAND…
  # shellcheck disable=SC2016  # expanded by the inner shell
  unshare --user --map-root-user --uts sh -c 'hostname "$0" && exec "$@"' "$1" \
    "$work/programs/chatty" --cluster cluster --nick "$2" "${at[@]}" --json "${@:3}"
}
# Types into Ann's full-screen client, because no command changes settings or stores read markers.
type_lines() { # TEXT-TO-WAIT-FOR LINE-TO-TYPE …
  local chatty="'$work/programs/chatty' --cluster cluster --nick ann"
  exec {input}<>"$work/lines"
  TERM=xterm SHELL=/bin/sh script -qefc "stty cols 80 rows 24; exec $chatty" /dev/null \
    <&"$input" >"$work/drawn" &
  pids[0]=$!
  while (($# > 0)); do
    until grep -q "$1" "$work/drawn"; do sleep 0.05; done
    printf '%s\r' "$2" >&"$input"
    shift 2
  done
  wait "${pids[0]}"
  unset 'pids[0]'
  exec {input}>&-
}
add_second_factor() { # NICK
  local key
  printf 'correct horse\n' >"$work/password"
  : >"$work/factor"
  # shellcheck disable=SC2094  # the code is made from the key that the command prints first
  {
    until key=$(jq -r .key "$work/factor") && [[ -n $key ]]; do sleep 0.05; done
    oathtool --totp --base32 "$key"
  } | as "$1" second-factor enable --password-file "$work/password" >"$work/factor"
}
# Stops the servers. One is killed, so that its data is only in its journal.
stop_all() {
  stop 1
  stop 2
  kill -KILL "${pids[3]}"
  wait "${pids[3]}" || true
  pids=()
}
back_up() { server backup --config cluster/servers/s1/server.toml --out "$PWD/backup"; }

# Repeats a command until it succeeds, and gives up after 300 attempts.
eventually() { # COMMAND…
  for _ in {1..300}; do
    if "$@"; then return; fi
    sleep 0.1
  done
  echo "gave up waiting for: $*" >&2
  return 1
}
prints() { # TEXT COMMAND…
  [[ $("${@:2}") == *"$1"* ]]
}
