#!/usr/bin/env bash
# Records a release, or a sample of a data format, for the compatibility tests: see --help.
set -euo pipefail

usage() {
  cat <<'TEXT'
Records a release, or a sample of a data format, in tests/released. The tests in tests/system/project/compatibility.rs
check today's programs against these recordings.

usage: tests/released.sh --release COMMIT /FOLDER
       tests/released.sh --format N /FOLDER

/FOLDER holds the programs chatty and chatty-server. They play a scene from this script on three servers,
which produces two files:

  SCENE.tar.xz   the servers' data folders, the users' accounts, a backup, and any outbox
  SCENE.jsonl    queries, with the objects that they printed or the reason why they were refused

--release writes to tests/released/COMMIT: the stripped programs as programs.tar.xz, the scene `data`, and
the scene `format-N` of each format that the commit knows. Add it to `Release` in tests/src/released.rs.

--format writes only the scene `format-N`, to tests/released. For a new format, add a function
scene_format_N to this script and a variant to `ReleaseFixture` in tests/src/released.rs.

--release also updates tests/released/obeys.txt: the newest released server version, and its features.
Run this on the architecture that the tests run on. It takes a minute and uses the ports 7900 to 7902.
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
kept=$tests/released
work=$(mktemp -d)
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT
pids=()
mkdir "$work/programs"
mkfifo "$work/lines"
strip -o "$work/programs/chatty" "$3/chatty"
strip -o "$work/programs/chatty-server" "$3/chatty-server"

# ── scene helpers ────────────────────────────────────────────────────────────────────────────────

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
# Waits until all servers have the same events.
agree() {
  local all
  for _ in {1..100}; do
    all=$(as reader status --strict 2>/dev/null) &&
      [[ $(grep -o '"vector":{[^}]*}' <<<"$all" | sort -u | wc -l) == 1 ]] && break
    sleep 0.1
  done
  as reader verify >/dev/null
}
asked() { # NICK COMMAND…
  local words
  words=$(printf ',"%s"' "${@:2}")
  printf '"who":"%s","asks":[%s]' "$1" "${words:1}"
}
# Runs a query and records its output, without the presence fields.
told() { # NICK COMMAND…
  local objects
  objects=$(as "$@" | sed -E 's/,"here":(true|false)(,"seen":"[^"]*")?//' | paste -sd,)
  printf '{%s,"told":[%s]}\n' "$(asked "$@")" "$objects"
}
# Runs a command that must be rejected with this text, and records the rejection.
refused() { # WORDS NICK COMMAND…
  local said
  if said=$(as "${@:2}" 2>&1) || [[ $said != *"$1"* ]]; then
    printf '%s: not refused with "%s": %s\n' "${*:2}" "$1" "$said" >&2
    return 1
  fi
  printf '{%s,"told":[],"refused":"%s"}\n' "$(asked "${@:2}")" "$1"
}
# Starts a `send` process for Ann that stores her messages in an outbox.
begin_talk() {
  exec {input}<>"$work/lines" # opened for writing too, so it never reaches end of file
  "$work/programs/chatty" --cluster cluster --nick ann --json send lobby --stdin \
    --state ann.outbox <&"$input" >"$work/said" &
  talker=$!
}
says() { # LINE EXPECTED-OUTPUT
  printf '%s\n' "$1" >&"$input"
  until grep -q "$2" "$work/said"; do sleep 0.05; done
}
cut_short() {
  sleep 0.5 # let the outbox reach the disk
  kill -KILL "$talker"
  wait "$talker" || true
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
types() { # TEXT-TO-WAIT-FOR LINE-TO-TYPE …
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
# Stops the servers. One is killed, so that its data is only in its journal.
end_all() {
  stop 1
  stop 2
  kill -KILL "${pids[3]}"
  wait "${pids[3]}" || true
  pids=()
}
back_up() { server backup --config cluster/servers/s1/server.toml --out "$PWD/backup"; }

# ── scenes ───────────────────────────────────────────────────────────────────────────────────────

# A scene starts with three empty, running servers. It writes its queries to $work/told.jsonl and ends the servers.

# Everything that the first release could do.
scene_data() {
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
    agree
    as bob --server s2 send lobby 's2 is back'
    as bob join tips
    as bob keep tips --messages 3
    for i in {1..3}; do as bob send tips "tip $i"; done
  } >/dev/null
  agree

  # Messages that the servers accept after the sender has exited, so the outbox has no acknowledgement.
  begin_talk
  says 'heard' '"line":1,.*"replicated"'
  kill -STOP "${pids[@]}"
  says 'under way 1' '"upto":2}'
  says 'under way 2' '"upto":3}'
  cut_short
  kill -CONT "${pids[@]}"
  until as bob history lobby | grep -q 'under way 2'; do sleep 0.05; done
  agree

  back_up
  {
    told ann history lobby --last 1000
    told ann history @bob --last 1000
    told bob history tips --last 1000
    told ann who lobby
    told ann topic lobby
    told ann rooms
  } >"$work/told.jsonl"

  end_all
  # Messages that no server has received.
  begin_talk
  says 'nobody listens 1' '"upto":1}'
  says 'nobody listens 2' '"upto":2}'
  cut_short
}

# One of each kind of state that format 3 added.
scene_format_3() {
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
    agree
    types lobby '#tips' cake '#lobby' cups '/highlight samovar' calls /quit
    as bob send tips '@ann there is tea, too'
    agree
    # Read markers are saved when a server stops.
    stop 2
    start 2
  } >/dev/null
  agree
  back_up
  {
    told ann pins lobby
    told ann history lobby --last 1000
    told ann history tips --last 1000
    told ann who lobby
    told ann rooms
    told ann devices
    told ann people
    told ann people --rooms
    told ann history shed
    told bob who loft
    told bob who den
    told bob rooms
    refused 'ann banned you from lobby' carl join lobby
    refused 'you can only read in lobby' dora send lobby hello
    refused 'your account is suspended: spam' eve send lobby hello
    refused 'this device was taken back' phone rooms
    refused 'there is no room cellar' ann pins cellar
    refused 'you may not go to attic' dora join attic
    refused 'only the founder and ops write in attic' carl send attic hello
    refused 'ask for a new one' dora accept "$link"
    told carl accept "$link"
  } >"$work/told.jsonl"
  end_all
}

scene_format_4() {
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
  agree
  back_up
  {
    told ann chat-name
    told laptop history bridge
    told laptop devices
    told ann history lobby
    told ann history lobby --thread "$root"
    told ann search tea
    told ann history general
    told laptop search cake
    told ann identity list
    told ann token list
    told ann webhook list bridge
    told ann room bridge
    refused 'no user is named' ann dm dora hello
    refused 'was revoked' carl accept "$swept"
    refused 'was revoked' carl accept "$revoked"
    refused 'with a link from ann' bob rooms
  } >"$work/told.jsonl"
  end_all
}

# ── recording ────────────────────────────────────────────────────────────────────────────────────

pack() { # FOLDER ARCHIVE
  tar --sparse --sort=name --owner=0 --group=0 --numeric-owner -C "$1" -c . |
    xz --x86 --lzma2=preset=9e,nice=273 >"$2"
}

has_scene() { declare -F "scene_${1/-/_}" >/dev/null; }

record() { # SCENE FOLDER
  local i
  mkdir -p "$work/$1" "$2"
  cd "$work/$1"
  export XDG_STATE_HOME=$PWD/state
  at=()
  server init --dir cluster --servers 3 --base-port 7900
  for i in 1 2 3; do start "$i"; done
  agree
  "scene_${1/-/_}"
  rm -f cluster/servers/*/data/control.sock
  pack . "$2/$1.tar.xz"
  mv "$work/told.jsonl" "$2/$1.jsonl"
}

if [[ $1 == --format ]]; then
  if ! has_scene "format-$2"; then
    echo "there is no scene for format $2: add a function scene_format_$2 to $0" >&2
    exit 2
  fi
  record "format-$2" "$kept"
  exit
fi

release=$2
core_source() { git -C "$tests" show "$release:crates/core/src/$1"; }
version=$(core_source wire/frame.rs | sed -n 's/^pub const SERVER_MINOR: u16 = \(.*\);$/\1/p')

record data "$kept/$release"
for ((format = 1; format <= version; format++)); do
  if has_scene "format-$format"; then record "format-$format" "$kept/$release"; fi
done
pack "$work/programs" "$kept/$release/programs.tar.xz"

if ((version >= $(sed -n 's/^SERVER_MINOR = //p' "$kept/obeys.txt"))); then
  {
    echo "SERVER_MINOR = $version"
    { core_source chat/register_kinds.rs 2>/dev/null || core_source chat/features/mod.rs; } |
      sed -n '/^\(kept\|register_kinds\)! {$/,/^}$/s/^    \(.* since [0-9]*\).*,$/\1/p'
  } >"$kept/obeys.txt"
fi
