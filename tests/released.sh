#!/usr/bin/env bash
# Records a release, or a sample of a data format, for the compatibility tests: see --help.
set -euo pipefail

usage() {
  cat <<'TEXT'
Records a release, or a sample of a data format, in tests/released. The tests in tests/system/project/compatibility.rs
check today's programs against these recordings.

usage: tests/released.sh --release COMMIT /FOLDER
       tests/released.sh --format N /FOLDER

/FOLDER holds the programs chatty and chatty-server. They play a scenario from this script on three servers,
which produces two files:

  SCENARIO.tar.gz   the servers' data folders, the users' accounts, a backup, and any outbox
  SCENARIO.jsonl    queries, with the objects that they printed or the reason why they were refused

--release writes to tests/released/COMMIT: the stripped programs as programs.tar.xz, the scenarios `data` and
`roster`, the scenario `format-N` of each format that the commit knows, and the HTTP API as openapi.json and
http.jsonl. Add it to `Release` in tests/src/released.rs.

--format writes only the scenario `format-N`, to tests/released. For a new format, add a function
scenario_format_N to this script and a variant to `ReleaseFixture` in tests/src/released.rs.

--release also updates obeys.txt and numbers.txt in tests/released: the newest released server version, its
registers, and its requests and updates.
Run this on the architecture that the tests run on. It needs curl, jq, oathtool and xz, takes a few minutes, and
uses the ports 7900 to 7902.
TEXT
}

if [[ ${1-} == --help ]]; then
  usage
  exit
fi
if [[ $# != 3 || ! $1 =~ ^--(release|format)$ || $3 != /* || ! -x $3/chatty || ! -x $3/chatty-server ]]; then
  usage >&2
  exit 2
fi

tests=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
recordings=$tests/released
work=$(mktemp -d)
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; stop_background || true; rm -rf "$work"' EXIT
pids=()
mkdir "$work/programs"
export CARGO_TARGET_DIR=$work CHATTY_PROFILE=programs # for scripts/cluster
mkfifo "$work/lines"
strip -o "$work/programs/chatty" "$3/chatty"
strip -o "$work/programs/chatty-server" "$3/chatty-server"

# ── scenario helpers ────────────────────────────────────────────────────────────────────────────────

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

# ── scenarios ───────────────────────────────────────────────────────────────────────────────────────

# A scenario starts with three empty, running servers. It writes its queries to $work/queries.jsonl and ends the servers.

# Everything that the first release could do.
scenario_data() {
  {
    as ann join lobby
    as ann topic lobby 'Tea at five ☕'
    as bob join lobby
    as carl join lobby
    as ann op lobby bob
    for i in {1..20}; do
      printf 'line %s\n' "$i" | as ann --server s1 send lobby --stdin
      as bob --server s2 send lobby "answer $i"
    done
    as carl --server s3 send lobby $'two\nlines, a tab\t, and żółć 漢字 🎉'
    as carl send lobby "$(printf 'long %.0s' {1..800})"
    as bob kick lobby carl 'too long'
    as carl nick karl
    as ann dm bob 'between us'
    as bob dm ann 'nobody else reads this'
    # A second run of a server, and with it a second log.
    stop 2
    as ann send lobby 'while s2 is away'
    start 2
    wait_converged
    as bob --server s2 send lobby 's2 is back'
    as bob join tips
    as bob keep tips --messages 3
    for i in {1..3}; do as bob send tips "tip $i"; done
  } >/dev/null
  wait_converged

  # Messages that the servers accept after the sender has exited, so the outbox has no acknowledgement.
  start_sender
  send_line 'heard' '"line":1,.*"replicated"'
  kill -STOP "${pids[@]}"
  send_line 'under way 1' '"upto":2}'
  send_line 'under way 2' '"upto":3}'
  kill_sender
  kill -CONT "${pids[@]}"
  until as bob history lobby | grep -q 'under way 2'; do sleep 0.05; done
  wait_converged

  back_up
  {
    query ann history lobby --last 1000
    query ann history @bob --last 1000
    query bob history tips --last 1000
    query ann who lobby
    query ann topic lobby
    query ann rooms
  } >"$work/queries.jsonl"

  stop_all
  # Messages that no server has received.
  start_sender
  send_line 'nobody listens 1' '"upto":1}'
  send_line 'nobody listens 2' '"upto":2}'
  kill_sender
}

# One of each kind of state that format 3 added.
scenario_format_3() {
  at=(--server s1) # one server sees every command, so it is never behind
  {
    "$work/programs/chatty-server" owner --dir cluster | as ann own
    for nick in ann bob carl dora eve; do as "$nick" join lobby; done
    for room in tips shed cellar attic; do as ann join "$room"; done

    tea=$(mid_of ann lobby 'tea is at five')
    cups=$(mid_of bob lobby 'bring cups')
    as ann pin lobby "$tea"
    as ann pin lobby "$cups"
    as ann unpin lobby "$cups"
    as ann ban lobby carl 'too loud'
    as ann quiet lobby dora
    as ann suspend eve spam

    as ann send shed 'mind the step'
    as ann rename shed loft
    as bob join loft
    as ann hand-over loft bob
    as ann send cellar 'nobody reads this again'
    as ann delete cellar
    as bob group carl dora --name den
    as ann room attic --invited --writers ops
    as ann let-in attic bob
    link=$(as ann invite attic | grep -o 'chatty://[^"]*')
    as carl accept "$link"

    # Her phone is lost. Its account is found by the nick `phone`.
    on desk ann register <<<'correct horse'
    accounts=(state/chatty/*/)
    on phone ann login ann --identity "${accounts[0]}phone.id" <<<'correct horse'
    phone=$(as ann devices | grep '"name":"phone"' | cut -d'"' -f4)
    as ann devices --take-back "$phone"

    # Ann reads one of two messages that mention her.
    as bob send tips '@ann there is cake'
    wait_converged
    type_lines lobby '#tips' cake '#lobby' cups '/highlight samovar' notifies /quit
    as bob send tips '@ann there is tea, too'
    wait_converged
    # Read markers are saved when a server stops.
    stop 2
    start 2
  } >/dev/null
  wait_converged
  back_up
  {
    query ann pins lobby
    query ann history lobby --last 1000
    query ann history tips --last 1000
    query ann who lobby
    query ann rooms
    query ann devices
    query ann people
    query ann people --rooms
    query ann history shed
    query bob who loft
    query bob who den
    query bob rooms
    refused 'ann banned you from lobby' carl join lobby
    refused 'you can only read in lobby' dora send lobby hello
    refused 'your account is suspended: spam' eve send lobby hello
    refused 'this device was taken back' phone rooms
    refused 'there is no room cellar' ann pins cellar
    refused 'you may not go to attic' dora join attic
    refused 'only the founder and ops write in attic' carl send attic hello
    refused 'ask for a new one' dora accept "$link"
    query carl accept "$link"
  } >"$work/queries.jsonl"
  stop_all
}

scenario_format_4() {
  at=(--server s1) # one server sees every command, so it is never behind
  {
    "$work/programs/chatty-server" owner --dir cluster | as ann own
    for nick in ann bob carl; do as "$nick" join lobby; done
    as ann chat-name 'The Ship'
    as ann group bob --name bridge
    as ann send bridge 'crew only'
    as ann ban lobby carl 'too loud'

    swept=$(as ann invite bridge | grep -o 'chatty://[^"]*')
    as ann invitations --revoke-all
    revoked=$(as ann invite bridge | grep -o 'chatty://[^"]*')
    as ann invitations --revoke "$revoked"

    # Bob's old device is found by the nick `bob`, and the one that used the link by `laptop`.
    on desk bob register <<<'correct horse'
    accounts=(state/chatty/*/)
    reset=$(as ann reset-password bob | grep -o 'chatty://[^"]*')
    on laptop bob accept "$reset" --identity "${accounts[0]}laptop.id" <<<'battery staple'

    root=$(mid_of ann lobby 'tee at five?')
    as ann edit lobby "$root" 'tea at five?'
    as laptop react lobby "$root" 👍
    as laptop send lobby 'count me in' --reply-to "$root"
    as ann delete-message lobby "$(mid_of laptop lobby 'tea is dull')"
    printf 'two pots\n' | as ann upload bridge - 'the order' --name order.txt
    for nick in dora eve; do as "$nick" send lobby "tea for $nick"; done
    as ann delete-account dora --yes
    as ann delete-account eve --messages --yes

    server import slack "$tests/fixtures/slack-export" --config cluster/servers/s1/server.toml
    as ann identity assign bob bob --yes
    as ann token create 'tea bot'
    as ann webhook create bridge --name kettle
    as ann room bridge --key hardtack --limit 9 --topic-lock --ban-mask 'ev*' --voice bob
  } >/dev/null
  wait_converged
  back_up
  {
    query ann chat-name
    query laptop history bridge
    query laptop devices
    query ann history lobby
    query ann history lobby --thread "$root"
    query ann search tea
    query ann history general
    query laptop search cake
    query ann identity list
    query ann token list
    query ann webhook list bridge
    query ann room bridge
    refused 'no user is named' ann dm dora hello
    refused 'was revoked' carl accept "$swept"
    refused 'was revoked' carl accept "$revoked"
    refused 'with a link from ann' bob rooms
  } >"$work/queries.jsonl"
  stop_all
}

# What format 5 added: cluster settings, backups with the configuration, administrators, the audit log, profiles,
# Activity, archived rooms, second factors and app passwords.
scenario_format_5() {
  at=(--server s1) # one server sees every command, so it is never behind
  {
    "$work/programs/chatty-server" owner --dir cluster | as ann own
    for nick in ann bob carl; do
      on desk "$nick" register <<<'correct horse'
      as "$nick" join lobby
    done
    add_second_factor carl
    as bob app-password irssi <<<'correct horse'
    as ann admin add bob
    as bob profile --name 'Bob Okafor' --title Bosun --time-zone Europe/London --status 'on watch'

    root=$(mid_of ann lobby 'tea at five?')
    as bob send lobby 'count me in' --reply-to "$root" --thread-only
    urgent=$(as bob send lobby '@ann @carl the pump has stopped' --urgent | jq -r .mid)
    as carl react lobby "$urgent" ✅
    as carl activity --mark-read
    as bob send lobby '@channel all hands'
    as ann join attic
    as ann send attic 'mind the step'
    type_lines lobby '#attic' step '/later step' later. '/invite carl' carl '/room archive' archived /quit
    as ann send lobby 'Members only from now on.'
  } >/dev/null
  wait_converged
  server config set audit.days 0 --dir cluster # or the recorded entries would expire
  server config set guests no --dir cluster
  server config set limits.rooms 1 --dir cluster
  wait_converged
  back_up
  {
    query ann history lobby
    query ann history attic
    query ann who attic
    query ann profile bob
    query ann admin list
    query bob audit --category roles | jq -c 'del(.output[].text)' # the wording may change
    query ann activity --saved
    query carl activity
    query carl second-factor
    query bob devices
    refused 'archived' carl send attic hello
    refused 'guests are not allowed' eve rooms
    refused 'limit' ann join tea
  } >"$work/queries.jsonl"
  stop_all
}

# What format 6 added: group conversations, scheduled messages, reminders, polls, user groups, apps and external members.
scenario_format_6() {
  local messages=/api/v1/rooms/lobby/messages poll
  at=(--server s1)
  {
    "$work/programs/chatty-server" owner --dir cluster | as ann own
    for nick in ann bob carl; do
      on desk "$nick" register <<<'correct horse'
      as "$nick" join lobby
    done
    as ann user-group set on-call bob carl
    as ann user-group editors on-call bob
    as ann send lobby '@on-call the pump has stopped'
    as ann app create deploy --command /deploy
    as ann app add deploy lobby
    server config set guests no --dir cluster
    wait_converged
    as dora accept "$(as ann invite lobby --external | grep -o 'chatty://[^"]*')"
    on desk dora register <<<'correct horse'
    as ann join attic
    type_lines lobby '/group bob carl' 'bob, carl' 'between the three of us' three /quit

    token=$(as ann token create 'tea bot' | jq -r .token)
    poll=$(http POST /api/v1/rooms/lobby/polls '{"question":"Tea?","options":["Green","Black"]}' | jq -r '.response.body | fromjson.mid')
    http PUT "$messages/$poll/votes" '{"options":[2]}'
    http PUT "$messages/$poll/reminder" "{\"at\":\"$(date -d '30 days' -Iseconds)\"}"
    # Only a test with an earlier clock looks at what is still waiting.
    as ann send attic 'mind the step' --at 30d
    as bob send lobby 'on time' --at 2s
    until as bob history lobby | grep -q 'on time'; do sleep 0.1; done
  } >/dev/null
  wait_converged
  back_up
  {
    query ann history lobby
    query ann user-group list
    query carl activity
    query bob search three
    query dora rooms
    query ann app list
    query bob scheduled
  } >"$work/queries.jsonl"
  stop_all
}

# A small cluster with a roster. Its users have passwords, so that their names never expire.
scenario_roster() {
  at=(--server s1)
  {
    "$work/programs/chatty-server" owner --dir cluster | as ann own
    for nick in ann bob; do
      on desk "$nick" register <<<'correct horse'
      as "$nick" join lobby
    done
    as bob join tips
    token=$(as ann token create 'tea bot' | jq -r .token)
    webhook=$(as ann webhook create lobby --name kettle | grep -o '/hooks/[^"]*' | sed -n 1p)
    event_id=$(http GET '/api/v1/events?duration=0' | jq -r .response.body | sed -n 's/^id: //p' | tail -1)

    root=$(mid_of ann lobby 'tee at five?')
    as ann edit lobby "$root" 'tea at five?'
    as bob react lobby "$root" 👍
    reply=$(as bob send lobby 'count me in' --reply-to "$root" | jq -r .mid)
    as ann delete-message lobby "$(mid_of bob lobby 'tea is dull')"
    file=$(printf 'two pots\n' | as ann upload lobby - 'the order' --name order.txt | jq -r .mid)
    as bob dm ann 'between us'
    as bob profile --name 'Bob Okafor' --title Bosun
    as ann join attic
    mention=$(mid_of bob attic '@ann mind the step')
  } >/dev/null
  wait_converged
  back_up
  {
    query ann history lobby
    query ann history @bob
    query bob search tea
    query bob who lobby
  } >"$work/queries.jsonl"
  stop_all
}

# ── the HTTP API ─────────────────────────────────────────────────────────────────────────────────

varying= # the keys whose values differ each time
# Sends a request to s1, and prints it with its response.
http() { # METHOD PATH [BODY [HEADER]]
  local headers=("Authorization: Bearer $token" "${@:4}") options=(-X "$1") header
  [[ ${3-} != '{'* ]] || headers+=('Content-Type: application/json')
  [[ -z ${3-} ]] || options+=(--data-binary "$3")
  for header in "${headers[@]}"; do options+=(-H "$header"); done
  : >"$work/body"
  curl -sS --noproxy '*' "${options[@]}" -o "$work/body" -w '{"status":%{http_code},"headers":%{header_json}}' \
    "http://127.0.0.1:7900$2" >"$work/head"
  jq -c --arg method "$1" --arg path "$2" --arg body "${3-}" --rawfile received "$work/body" --arg varying "$varying" '
    (.headers | with_entries(select(.key | test("^(allow|content-(type|range|disposition))$")) | .value |= first)) as $headers
    | {$method, $path, headers: $ARGS.positional, $body, varying: ($varying | split(" ")),
       response: {status, $headers, body: $received}}' --args "${headers[@]}" <"$work/head"
}

# Uses every route, on the data of the scenario `roster`. The tests repeat these requests in order.
http_requests() {
  local api=/api/v1 path next
  local messages=$api/rooms/lobby/messages
  for path in me rooms dms rooms/lobby/members rooms/%40bob/messages 'search?q=tea&room=lobby&from=ann'; do
    http GET "$api/$path"
  done
  next=$(http GET "$messages?limit=2" | jq -r '.response.body | fromjson.next | @uri')
  for path in '' '?limit=2' "?before=$next" "?after=$next" "/$root" "/$root/replies" "/$file/file"; do
    http GET "$messages$path"
  done
  http GET "$messages/$file/file" '' 'Range: bytes=4-7'
  for path in users 'users?q=oka' users/bob activity 'activity?filter=threads'; do http GET "$api/$path"; done
  http GET "$api/events?duration=0" '' "Last-Event-ID: $event_id"

  varying=reason
  token=wrong http GET "$api/me"
  http GET "$api/nothing"
  http GET "$api/rooms/nowhere/messages"
  http GET "$messages?limit=many"
  http GET "$messages/$root/file"
  http GET "$api/users/bob/photo"
  http PUT "$api/me/photo" 'not an image' 'Content-Type: image/png'
  http DELETE "$api/openapi.json"
  http POST "$messages" hello 'Content-Type: text/plain'
  http PATCH "$messages/$reply" '{"text":"not mine"}'

  varying='reason mid key time edited level replicas'
  http PATCH "$api/me/profile" '{"name":"Ann Lee","status":{"emoji":"📟","text":"On call"}}'
  http DELETE "$api/me/photo"
  http PUT "$api/rooms/attic/messages/$mention/read"
  http PUT "$api/activity/read"
  http GET "$api/activity?filter=unread"
  http PUT "$api/rooms/tips/membership"
  http DELETE "$api/rooms/tips/membership"
  for _ in 1 2; do http POST "$messages" "{\"text\":\"once\",\"reply_to\":\"$root\"}" 'Idempotency-Key: one'; done
  http POST "$messages" '{"text":"another"}' 'Idempotency-Key: one'
  http PATCH "$messages/$root" '{"text":"tea at six?"}'
  http PUT "$messages/$reply/reactions/%F0%9F%8D%B5"
  http GET "$messages/$reply"
  http DELETE "$messages/$reply/reactions/%F0%9F%8D%B5"
  http DELETE "$messages/$file"
  http POST "$api/rooms/lobby/files?name=menu.txt&caption=menu" scones 'Content-Type: text/plain'
  http POST "$messages" "{\"text\":\"in the thread\",\"reply_to\":\"$root\",\"thread_only\":true}"
  http POST "$messages" '{"text":"@bob the pump","urgent":true}'
  http POST "$webhook" '{"text":"boiling"}'
  http GET "$messages"
  http GET "$messages?skip_thread_only=true"
}

# ── recording ────────────────────────────────────────────────────────────────────────────────────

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

if [[ $1 == --format ]]; then
  if ! has_scenario "format-$2"; then
    echo "there is no scenario for format $2: add a function scenario_format_$2 to $0" >&2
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
record roster "$recordings/$release"
start_all
http GET /api/v1/openapi.json | jq -c '.response.body | fromjson' >"$recordings/$release/openapi.json"
http_requests >"$recordings/$release/http.jsonl"
stop_all
pack "$work/programs" | xz --x86 --lzma2=preset=9e,nice=273 >"$recordings/$release/programs.tar.xz"

if ((version >= $(sed -n 's/^SERVER_MINOR = //p' "$recordings/obeys.txt"))); then
  printf 'SERVER_MINOR = %s\n%s\n' "$version" "$features" >"$recordings/obeys.txt"
  # Releases up to 0.3.0 lack this page.
  if page=$(git -C "$tests" show "$release:docs/reference/features.md" 2>/dev/null); then
    awk -F '[|` ]+' '/^## / { kind = tolower($2); sub(/s$/, "", kind) } /^\| [0-9]/ { print kind, $2, $3 }' \
      <<<"$page" >"$recordings/numbers.txt"
  fi
fi
