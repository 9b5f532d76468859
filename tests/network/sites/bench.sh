# shellcheck shell=bash disable=SC2154
# The steps of scripts/bench sites. Machine 4 is the site, 5 has a terminal, and home has a browser.
main_site 3 >&2
add_site 4 ship >&2
now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }

# Each side has a writer, and a reader that notes the delay of the other side's messages.
for n in 1 4; do
  mkfifo "to$n"
  as "writer$n" $n send "from$n" 0 >&2
  as "writer$n" $n send "from$n" --stdin --level stored <"to$n" >/dev/null &
  as "reader$n" $((5 - n)) tail "from$n" --json | jq --unbuffered -r '.text // empty' |
    while read -r sent _; do echo $(($(now_ms) - sent)) >>delays; done &
done
exec 3>to1 4>to4
: >delays
count=0
post() {
  count=$((count + 1))
  echo "$(now_ms) See you at the harbour." >&$((4 - count % 2))
}
has_all() { (($(wc -l <delays) == count)); }
sleep 5

idle() {
  for n in 5 9; do behind_nat $n; done
  tmux -S tmux new-session -d "ssh root@10.0.0.5 TERM=xterm chatty --cluster ${urls[1]} --nick cid"
  coproc browser { exec node "$repository/tests/browser/driver.js"; }
  for command in '["open","dan","https://10.0.0.1/"]' '["fills",0,"Your name","dan"]' '["presses",0,"Enter"]' \
    '["finds",0,".composer textarea"]' \
    '["runs",0,"Object.defineProperties(document, {hidden: {value: true}, visibilityState: {value: \"hidden\"}}).dispatchEvent(new Event(\"visibilitychange\"))"]'; do
    echo "$command" >&"${browser[1]}"
    read -r answer <&"${browser[0]}"
    [[ $answer == '{"done":'* ]] || { echo "$answer" >&2 && return 1; }
  done
  within 30 prints lobby tmux -S tmux capture-pane -p
  # The terminal reports that it has lost the focus.
  tmux -S tmux send-keys -l $'\e[O'
  sleep 70
  local names=([4]=site [5]='terminal in the background' [9]='hidden tab') before=()
  for n in 4 5 9; do before[n]=$(bytes $n); done
  sleep 300
  for n in 4 5 9; do echo "An idle ${names[n]}: $((($(bytes $n) - before[n]) * 288 / 1000)) kB a day"; done
}

message() {
  link 4 satellite
  sleep 30
  local before
  before=$(bytes 4)
  for _ in {1..30}; do post && sleep 3; done
  within 60 has_all
  echo "A short message, with the link's idle traffic: $((($(bytes 4) - before) / 30)) bytes"
}

outage() {
  local began
  for seconds in 75 90 105; do
    link 4 cut
    sleep $seconds
    post && post
    link 4 narrow
    began=$SECONDS
    within 300 has_all
    echo "Narrow link: messages cross $((SECONDS - began)) s after an outage of $seconds s"
    sleep 20
  done
}

transfer() {
  link 4 narrow
  sleep 30
  head -c 3000000 /dev/urandom >"$work/10.0.0.4/tmp/file"
  local began=$SECONDS first=$((count + 1)) before mid
  before=$(bytes 4)
  mid=$(as bob 4 upload files /tmp/file --json | jq -r .mid)
  until (($(bytes 4) - before > 3000000)) && timeout 1 ssh root@10.0.0.1 \
    chatty --cluster "${urls[1]}" --nick ann download files "$mid" -o - 2>/dev/null | cmp -s - "$work/10.0.0.4/tmp/file"; do
    ((SECONDS - began < 3600)) || { echo 'the file did not arrive' >&2 && return 1; }
    post && sleep 5
  done
  echo "Narrow link: 3 MB arrive after $((SECONDS - began)) s, in $(($(bytes 4) - before)) bytes"
  within 120 has_all
  tail -n "+$first" delays |
    jq -rs 'sort | "Meanwhile, \(length) messages: median \(.[length / 2 | floor]) ms, p95 \(.[length * 0.95 | floor]) ms, longest \(.[-1]) ms"'
}

CHATTY_TRUST=$(for n in 1 2 3; do
  openssl s_client -connect "10.0.0.$n:443" </dev/null 2>/dev/null | openssl x509 -pubkey -noout | openssl pkey -pubin -outform der |
    openssl dgst -sha256 -binary | base64
done | paste -sd,)
export CHATTY_TRUST
for part in $parts; do "$part"; done
