# Starts the browser of `$driver`, and defines the functions that drive it. Source this file in a mount namespace.
# shellcheck shell=bash disable=SC2154  # the caller sets `driver`
echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf
export CHATTY_TRUST=${trust-}
coproc browser { exec node "$driver"; }

# Has the browser do something, and waits for the answer.
does() { # COMMAND, as JSON
  echo "$1" >&"${browser[1]}"
  read -r answer <&"${browser[0]}"
  [[ $answer == '{"done":'* ]] || { echo "$1: $answer" >&2; return 1; }
}
answers() { # COMMAND, and a TEXT as it stands in JSON: waits for that
  local until=$((SECONDS + 60))
  until does "$1" && [[ $answer == *"$2"* ]]; do
    ((SECONDS < until)) || { echo "$1 gives no $2: $answer" >&2; does '["look",0]'; echo "$answer" >&2; return 1; }
    sleep 0.02
  done
}
shows() { answers '["look",0]' "$1"; }
is_at() { answers '["runs",0,"document.querySelector(\".logo g:has(.current)\")?.dataset.server"]' "s$1"; }
says() { does "[\"types\",0,\"$1\"]" && does '["presses",0,"Enter"]'; }
since() { echo $(((${EPOCHREALTIME/./} - $1) / 1000)); }
